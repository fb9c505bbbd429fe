import { WatchSession } from '@kubelab/etcd-lite';
import type { Init } from '@kubelab/rpc';
import type { WatchResponse } from '@kubelab/rpc/etcd';
import type { Revisions } from '../checks/revisions.ts';
import { require } from '../checks/violation.ts';
import type { SimNode } from '../world/sim-node.ts';
import type { ClientWorld } from './kv-client.ts';
import { OneWatch } from './one-watch.ts';
import { type Received, receivedFrom } from './received.ts';

export interface WatchWorld extends Pick<ClientWorld, 'timeline' | 'random' | 'nodes' | 'network'> {
  readonly revisions: Revisions;
  /** The largest revision for which a compaction was requested. */
  readonly compactedMax: () => number;
}

interface Stream {
  readonly node: SimNode;
  readonly session: WatchSession;
  /** Time of the last delivery; later responses must not overtake it. */
  lastDueMs: number;
  /** Number of ids used on the stream so far. */
  idCount: number;
}

const PROGRESS_INTERVAL_MS = 300;
const REOPEN_MS = 20;
const WATCHES_MAX = 3;

/**
 * Maintains one stream with several watches, and reconnects to other members after crashes. Every response is
 * compared with the store's history.
 */
export class WatchClient {
  readonly name: string;
  readonly #world: WatchWorld;
  readonly #watches: readonly OneWatch[];
  #stream: Stream | undefined;
  #connectingTo: SimNode | undefined;

  constructor(name: string, world: WatchWorld) {
    this.name = name;
    this.#world = world;
    const { random } = world;
    this.#watches = Array.from(
      { length: 1 + random.int(WATCHES_MAX) },
      (_, i) => new OneWatch(`${name}.${i + 1}`, name === 'w1' && i === 0, random, world),
    );
    this.#openSoon();
  }

  get eventCount(): number {
    return this.#watches.reduce((sum, { eventCount }) => sum + eventCount, 0);
  }

  /** Whether all watches have received the whole history. */
  isCurrent(): boolean {
    return this.#stream !== undefined && this.#watches.every((watch) => watch.isCurrent());
  }

  nodeCrashed(node: SimNode): void {
    if (this.#connectingTo !== node && this.#stream?.node !== node) return;
    this.#lost();
    this.#connectingTo = undefined;
    this.#openSoon();
  }

  /** Reconnects to another member. */
  switch(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#lost();
    this.#within(stream, 'watch-close', 0, () => stream.session.close());
    this.#openSoon();
  }

  requestProgress(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#within(stream, 'watch-progress', 0.3, () =>
      stream.session.request({ createRequest: null, cancelRequest: null, progressRequest: {} }),
    );
  }

  /**
   * Cancels a random watch. Once the member confirms the cancellation, the watch is recreated from the same
   * revision.
   */
  cancelOne(): void {
    const stream = this.#stream;
    const watch = this.#watches[this.#world.random.int(this.#watches.length)];
    const watchId = watch?.id;
    if (stream === undefined || watch === undefined || watchId === undefined || watch.isCancelling) return;
    watch.isCancelling = true;
    this.#within(stream, 'watch-cancel', 0.3, () =>
      stream.session.request({ createRequest: null, cancelRequest: { watchId }, progressRequest: null }),
    );
  }

  #lost(): void {
    this.#stream = undefined;
    for (const watch of this.#watches) watch.lost();
  }

  #openSoon(): void {
    const { timeline, random } = this.#world;
    timeline.at(REOPEN_MS * random.float(), undefined, { event: 'watch-open', note: this.name }, () => {
      const { nodes: all, network } = this.#world;
      const nodes = all.filter(
        ({ serving, name }) => serving?.member.clusterView.isLearner === false && !network.hidden.has(name),
      );
      const node = nodes[random.int(nodes.length)];
      if (node === undefined) return this.#openSoon();
      this.#connectingTo = node;
      timeline.at(0, node.run, { event: 'watch-connect', note: this.name }, () => {
        this.#connectingTo = undefined;
        if (this.#stream === undefined) this.#open(node);
      });
    });
  }

  #open(node: SimNode): void {
    const { serving: running } = node;
    // Learners do not serve watches.
    if (running === undefined || running.member.clusterView.isLearner) return this.#openSoon();
    const session = new WatchSession(
      running.member,
      { send: (response) => this.#sent(stream, response) },
      PROGRESS_INTERVAL_MS,
    );
    const stream: Stream = { node, session, lastDueMs: 0, idCount: 0 };
    this.#stream = stream;
    for (const watch of this.#watches) this.#create(stream, watch);
  }

  #create(stream: Stream, watch: OneWatch): void {
    const createRequest = watch.create(++stream.idCount);
    const note = `${watch.name} from ${createRequest.startRevision}`;
    this.#world.timeline.at(0.3, stream.node.run, { event: 'watch-create', note }, () => {
      if (this.#stream !== stream) return;
      stream.session.request({ createRequest, cancelRequest: null, progressRequest: null });
    });
  }

  /**
   * Called on the etcd member's side of the stream to send a response. Returns false if the client is not
   * keeping up.
   */
  #sent(stream: Stream, response: Init<WatchResponse>): boolean {
    const { timeline, random } = this.#world;
    const dueMs = Math.max(stream.lastDueMs, timeline.nowMs + 0.3 * (0.5 + random.float()));
    stream.lastDueMs = dueMs;
    const received = receivedFrom(response);
    const { watchId = 0, fragment = false } = response;
    const note = `${this.name}/${watchId} ${received.events.length} events at ${received.revision}`;
    timeline.at(dueMs - timeline.nowMs, undefined, { event: 'watch-receive', note }, () => {
      if (this.#stream === stream) this.#received(stream, watchId, received, fragment);
    });
    if (random.float() > 0.1) return true;
    this.#within(stream, 'watch-drained', 100 * random.float(), () => stream.session.drained());
    return false;
  }

  /**
   * Handles a response. A `watchId` of -1 addresses all watches that exist on the stream when the response
   * arrives.
   */
  #received(stream: Stream, watchId: number, received: Received, isFragment: boolean): void {
    const meant = this.#watches.filter(
      ({ id, isCreated }) => id === watchId || (watchId === -1 && id !== undefined && isCreated),
    );
    require(meant.length > 0 || watchId === -1, 'watch-cancel', () =>
      `${this.name} received ${received.type} for watch ${watchId}, which had ended`);
    for (const watch of meant) if (watch.take(received, isFragment)) this.#create(stream, watch);
  }

  #within(stream: Stream, event: string, delayMs: number, fn: () => void): void {
    this.#world.timeline.at(delayMs, stream.node.run, { event, note: this.name }, fn);
  }
}
