import type { Random } from '@kubelab/component-base';
import { bytesOf, type WatchCreateRequest, WatchFilter } from '@kubelab/rpc/etcd';
import { require } from '../checks/violation.ts';
import { WatchCheck, type WatchCheckOptions } from '../checks/watch-check.ts';
import type { Received } from './received.ts';

type World = Pick<WatchCheckOptions, 'revisions' | 'compactedMax'>;

const RANGES = [
  ['a', 'z'],
  ['k1', undefined],
  ['k2', 'k5'],
  ['t0', 't9'],
  ['t2', undefined],
  ['e0', 'e9'],
] as const;

/**
 * One watch of a client, which may be recreated on several streams over time. Checks that the watch receives
 * the right events.
 */
export class OneWatch {
  readonly name: string;
  readonly #check: WatchCheck;
  readonly #request: Omit<WatchCreateRequest, 'watchId' | 'startRevision'>;
  /** The fragments of a response that is still incomplete. */
  #pieces: Received[] = [];
  /** The watch's ID on the current stream, or undefined if the watch is not on a stream. */
  id: number | undefined;
  isCancelling = false;
  /** Whether the member has confirmed the creation. */
  isCreated = false;

  /** If `isAll` is true, the watch covers all keys and starts at either the first or the current revision. */
  constructor(name: string, isAll: boolean, random: Random, world: World) {
    this.name = name;
    const [start, end] = RANGES[isAll ? 0 : random.int(RANGES.length)] ?? RANGES[0];
    const hasPrevKv = random.float() < 0.7;
    const without = random.float() < 0.6 ? undefined : random.float() < 0.5 ? 'puts' : 'deletions';
    // Start at the current revision, the first one, or a future one.
    const next = [0, 1, 1, 5 + random.int(60)][random.int(isAll ? 2 : 4)] ?? 1;
    this.#check = new WatchCheck({ ...world, name, start, end, hasPrevKv, without, next });
    const filter = { puts: WatchFilter.NOPUT, deletions: WatchFilter.NODELETE };
    this.#request = {
      key: bytesOf(start),
      rangeEnd: bytesOf(end ?? ''),
      progressNotify: random.float() < 0.7,
      filters: without === undefined ? [] : [filter[without]],
      prevKv: hasPrevKv,
      fragment: random.float() < 0.5,
    };
  }

  get eventCount(): number {
    return this.#check.eventCount;
  }
  get isOpen(): boolean {
    return this.id !== undefined;
  }

  isCurrent(): boolean {
    return this.isOpen && this.#check.isCurrent();
  }

  /** Builds the request that creates this watch on a stream. `id` becomes the watch ID. */
  create(id: number): WatchCreateRequest {
    this.id = id;
    this.isCancelling = false;
    this.isCreated = false;
    this.#pieces = [];
    return { ...this.#request, watchId: id, startRevision: this.#check.next };
  }

  /** Called when the stream is lost. Discards incomplete responses. */
  lost(): void {
    this.id = undefined;
    this.#pieces = [];
  }

  /** Checks a response, and returns true if the watch has to be recreated. Throws `Violation`. */
  take(received: Received, isFragment: boolean): boolean {
    this.isCreated = true;
    if (isFragment) {
      require(received.type === 'events', 'watch', () => `${this.name}: a fragment of ${received.type}`);
      this.#pieces.push(received);
      return false;
    }
    const pieces = [...this.#pieces, received];
    this.#pieces = [];
    require(pieces.length === 1 || received.type === 'events', 'watch', () =>
      `${this.name}: ${received.type} arrived between the fragments of one response`);
    const isAsked = received.type === 'cancelled' && this.isCancelling;
    if (!isAsked) this.#check.take({ ...received, events: pieces.flatMap(({ events }) => events) });
    if (!isAsked && received.type !== 'compacted') return false;
    this.id = undefined;
    return true;
  }
}
