/** Builds recorded runs for tests. */
import type { KubeObject } from '@kubelab/api';
import { learnBaseline } from '../core/checks.ts';
import { ignoring } from '../core/ignore.ts';
import type { Change, EventWrite, Read, Run, Write } from '../core/run.ts';

type Content = { readonly metadata?: object; readonly [field: string]: unknown };

export class RunBuilder {
  /** A string that differs between runs, like the random suffix of a generated name. */
  readonly seed: string;
  /**
   * While true, the operator's writes are recorded with `followsError`, as if an earlier write had failed.
   */
  hasFailed = false;
  /** Whether the operator's updates have a `resourceVersion`. */
  isGuarded = true;
  subresource = '';
  readonly #objects = new Map<string, KubeObject>();
  readonly #changes: Change[] = [];
  readonly #writes: Write[] = [];
  readonly #events: EventWrite[] = [];

  constructor(seed: string) {
    this.seed = seed;
  }

  /** Creates or updates the object `Kind/name`. */
  put(who: 'operator' | 'other', id: string, content: Content = {}): this {
    const [kind, name] = id.split('/');
    const before = this.#objects.get(id);
    const revision = this.#changes.length + 1;
    const metadata = { name, uid: `uid-${this.seed}-${revision}`, ...before?.metadata, ...content.metadata };
    const object = {
      ...before,
      ...content,
      kind,
      metadata: { ...metadata, resourceVersion: String(revision) },
    } as KubeObject;
    this.#objects.set(id, object);
    return this.#record(who, before === undefined ? 'ADDED' : 'MODIFIED', object, before);
  }

  delete(who: 'operator' | 'other', id: string): this {
    const before = this.#objects.get(id) as KubeObject;
    this.#objects.delete(id);
    const metadata = { ...before.metadata, resourceVersion: String(this.#changes.length + 1) };
    return this.#record(who, 'DELETED', { ...before, metadata }, before);
  }

  /** Records an Event about the object, and then raises its count as client-go does. */
  event(id: string, reason: string, times = 1): this {
    const [name, uid = ''] = [`event-${this.#events.length}`, this.#objects.get(id)?.metadata.uid];
    for (let count = 1; count <= times; count++)
      this.#events.push({ name, uid, reason, count, atMs: this.#changes.length });
    return this;
  }

  /** Returns the content for an object that is owned by `owner`. */
  ownedBy(owner: string, metadata: object = {}): Content {
    const { kind, metadata: own } =
      this.#changes.findLast(({ object }) => `${object.kind}/${object.metadata.name}` === owner)?.object ??
      {};
    return { metadata: { ...metadata, ownerReferences: [{ kind, name: own?.name, uid: own?.uid }] } };
  }

  build(reads: readonly Read[] = []): Run {
    const [changes, writes, final] = [this.#changes, this.#writes, [...this.#objects.values()]];
    const kinds = new Map(changes.map(({ resource, object }) => [resource, object.kind ?? '']));
    return {
      changes,
      writes,
      events: this.#events,
      initial: [],
      final,
      kinds,
      reads: new Set(reads),
      workloadMs: [0, changes.length],
    };
  }

  #record(who: string, type: Change['type'], object: KubeObject, before: KubeObject | undefined): this {
    const change = {
      resource: `${object.kind?.toLowerCase()}s`,
      type,
      object,
      before,
      atMs: this.#changes.length + 1,
    };
    this.#changes.push(change);
    if (who === 'operator')
      this.#writes.push({
        change,
        subresource: this.subresource,
        isGuarded: this.isGuarded && type === 'MODIFIED',
        followsError: this.hasFailed,
      });
    return this;
  }
}

export type Story = (run: RunBuilder) => RunBuilder;

export function baselineOf(story: Story, { reads = [] as Read[], ignore = [] as string[] } = {}) {
  return learnBaseline(
    ['aaaaa', 'bbbbb', 'ccccc'].map((seed) => story(new RunBuilder(seed)).build(reads)),
    ignoring(ignore, () => undefined),
  );
}
