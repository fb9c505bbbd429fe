import type { KubeObject, ResourceType } from '@kubelab/api';
import type { Caller } from './world/api-connection.ts';
import type { Commit, Etcd } from './world/etcd.ts';
import type { World } from './world/world.ts';

/** One write to an object. `before` is undefined for a creation, and `after` for a deletion. */
export interface Change<T = KubeObject> {
  readonly before: T | undefined;
  readonly after: T | undefined;
  /** The last known version. */
  readonly object: T;
  readonly caller: Caller | undefined;
  /** The controller that sent the request, if any. */
  readonly controller: string | undefined;
}

/** The keys that a healthy, idle cluster keeps writing. */
const PERIODIC = /^(compact_\w+_key|\/registry\/(leases|masterleases|events)\/)/;
/** The keys that no check reads. */
const UNREAD = /^(compact_\w+_key|\/registry\/(leases\/kube-node|masterleases|events|ranges|(cluster)?role))/;
const NOISE = /^(managedFields|resourceVersion|generation|last\w+Time|\w+ID|\w+At|observedGeneration)$/;

export const isPeriodic = ({ ops }: Pick<Commit, 'ops'>): boolean =>
  ops.every(({ key }) => PERIODIC.test(key));

export function nameOf({ kind, metadata: { namespace, name } }: KubeObject): string {
  return `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
}

/**
 * The true state of the cluster, which is taken from etcd's commits and so depends on no component's cache.
 */
export class State {
  readonly byUid = new Map<string, KubeObject>();
  /** The keys with which the API server reserves Service addresses and node ports. */
  readonly reservations = new Set<string>();
  /** When each object was created, and when its deletion began, by uid. */
  readonly createdMs = new Map<string, number>();
  readonly deletedMs = new Map<string, number>();
  writeCount = 0;
  /** The last write that was neither a heartbeat nor an Event. A rejected binding counts too. */
  lastWrite = { atMs: 0, key: '' };
  readonly #byKey = new Map<string, KubeObject>();
  readonly #listeners: ((change: Change) => void)[] = [];
  readonly #world: World;

  constructor(world: World, etcd: Etcd) {
    this.#world = world;
    etcd.listeners.add((commit) => {
      try {
        for (const op of commit.ops) this.#apply(op.key, op.type === 'put' ? op.value : undefined, commit);
      } catch (error) {
        world.fail(error);
      }
    });
  }

  all<T extends KubeObject>({ kind }: ResourceType<T>, namespace?: string): T[] {
    const found: T[] = [];
    for (const object of this.byUid.values())
      if (object.kind === kind && (namespace === undefined || object.metadata.namespace === namespace))
        found.push(object as T);
    return found;
  }

  named<T extends KubeObject>(type: ResourceType<T>, name?: string, namespace?: string): T | undefined {
    return this.all(type, namespace).find(({ metadata }) => metadata.name === name);
  }

  ownedBy<T extends KubeObject>(owner: KubeObject, type: ResourceType<T>): T[] {
    return this.all(type).filter(({ metadata }) =>
      metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid),
    );
  }

  /** Calls `listener` after each write to an object of the type, or to any object. */
  on<T extends KubeObject>(type: ResourceType<T> | 'any', listener: (change: Change<T>) => void): void {
    this.#listeners.push((change) => {
      if (type === 'any' || change.object.kind === type.kind) listener(change as Change<T>);
    });
  }

  #apply(key: string, value: Uint8Array | undefined, { caller, server }: Commit): void {
    const world = this.#world;
    const who = caller?.client ?? server;
    this.writeCount++;
    world.hash.update(`${world.nowMs} ${key}`).update(value ?? '');
    if (key.startsWith('/registry/ranges/')) this.reservations[value === undefined ? 'delete' : 'add'](key);
    if (UNREAD.test(key))
      return world.note(who, `${value === undefined ? 'deletes' : 'writes'} ${key}`, true);
    const before = this.#byKey.get(key);
    const after = value && (JSON.parse(Buffer.from(value).toString()) as KubeObject);
    const object = after ?? before;
    if (object === undefined) return;
    this.#byKey.delete(key);
    if (before !== undefined) this.byUid.delete(before.metadata.uid);
    if (after !== undefined) {
      this.#byKey.set(key, after);
      this.byUid.set(after.metadata.uid, after);
    }
    const isHeartbeat =
      PERIODIC.test(key) || (object.kind === 'Node' && differences(before, after).length === 0);
    if (!isHeartbeat) this.lastWrite = { atMs: world.nowMs, key };
    const controller = caller?.controller;
    if (before === undefined) this.createdMs.set(object.metadata.uid, world.nowMs);
    if (
      (after === undefined || object.metadata.deletionTimestamp) &&
      !this.deletedMs.has(object.metadata.uid)
    )
      this.deletedMs.set(object.metadata.uid, world.nowMs);
    if (world.onLine !== undefined) {
      const verb = before === undefined ? 'creates' : after === undefined ? 'deletes' : 'updates';
      const what = verb === 'updates' ? `: ${differences(before, after).join(' ')}` : '';
      const isDetail = (isHeartbeat && !what.includes('holderIdentity')) || world.nowMs < 400;
      world.note(
        who,
        `${controller === undefined ? '' : `${controller} `}${verb} ${nameOf(object)}${what}`,
        isDetail,
      );
    }
    for (const listener of this.#listeners) listener({ before, after, object, caller, controller });
  }
}

/** Lists the fields that differ, as `name=value`. A condition is shown as `type=status`. */
function differences(before: unknown, after: unknown, name = ''): string[] {
  if (before === after || NOISE.test(name)) return [];
  if (typeof after !== 'object' || after === null) return [`${name}=${JSON.stringify(after) ?? 'none'}`];
  const fieldsOf = (value: unknown): Record<string, unknown> =>
    name === 'conditions' && Array.isArray(value)
      ? Object.fromEntries(value.map(({ type, status }) => [type, status]))
      : { ...(value as object) };
  const [old, fields] = [fieldsOf(before), fieldsOf(after)];
  return Object.keys({ ...old, ...fields }).flatMap((field) =>
    differences(old[field], fields[field], /^\d+$/.test(field) ? `${name}[${field}]` : field),
  );
}
