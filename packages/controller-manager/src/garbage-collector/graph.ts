/**
 * The graph of owners and dependents, by uid. An object only names its owners, so the garbage collector needs
 * this graph to find the dependents of a deleted object. Each change returns the uids to check again.
 *
 * In Kubernetes: `node` in pkg/controller/garbagecollector/graph.go, and `processGraphChanges` in
 * pkg/controller/garbagecollector/graph_builder.go.
 *
 * Invariants
 *   GC-1  the dependents of a uid are exactly the graph nodes that name it as an owner, whether or not that
 *         owner was ever seen
 */
import type { KubeObject, ObjectMeta, OwnerReference, ResourceType } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

export const FOREGROUND = 'foregroundDeletion';
export const ORPHAN = 'orphan';

/** The part of an object that the garbage collector needs. */
export interface GraphNode {
  readonly uid: string;
  readonly type: ResourceType;
  readonly namespace: string | undefined;
  readonly name: string;
  readonly owners: readonly Cached<OwnerReference>[];
  readonly state: NodeState;
}

/**
 * - `live`: not being deleted
 * - `terminating`: being deleted, independently of its dependents
 * - `waits-for-dependents`: in foreground deletion, so it is deleted after its dependents
 * - `orphans-dependents`: deleted once its dependents no longer refer to it
 */
export type NodeState = 'live' | 'terminating' | 'waits-for-dependents' | 'orphans-dependents';

export function nodeOf(type: ResourceType, { metadata }: Cached<KubeObject>): GraphNode {
  const { uid, namespace, name, ownerReferences } = metadata;
  return { uid, type, namespace, name, owners: ownerReferences ?? [], state: stateOf(metadata) };
}

function stateOf(metadata: Cached<ObjectMeta>): NodeState {
  if (metadata.deletionTimestamp === undefined) return 'live';
  if (metadata.finalizers?.includes(ORPHAN) === true) return 'orphans-dependents';
  return metadata.finalizers?.includes(FOREGROUND) === true ? 'waits-for-dependents' : 'terminating';
}

export class OwnerGraph {
  readonly #nodes = new Map<string, GraphNode>();
  readonly #dependents = new Map<string, Set<string>>();
  /** Deleted owners that still have dependents. */
  readonly #deleted = new Set<string>();

  get(uid: string): GraphNode | undefined {
    return this.#nodes.get(uid);
  }
  dependentsOf(uid: string): GraphNode[] {
    return [...(this.#dependents.get(uid) ?? [])].flatMap((dependent) => this.#nodes.get(dependent) ?? []);
  }
  wasDeleted(ownerUid: string): boolean {
    return this.#deleted.has(ownerUid);
  }

  upsert(node: GraphNode): string[] {
    const old = this.#nodes.get(node.uid);
    if (old !== undefined && isSame(old, node)) return [];
    this.#nodes.set(node.uid, node);
    this.#deleted.delete(node.uid);
    if (old !== undefined) this.#unlink(old);
    for (const { uid } of node.owners) {
      const set = this.#dependents.get(uid) ?? new Set();
      this.#dependents.set(uid, set.add(node.uid));
    }
    const look = new Set<string>();
    if (node.owners.length > 0 || node.state !== 'live') look.add(node.uid);
    // Recheck any previous owner that is in foreground deletion, because it may have been waiting for this
    // dependent.
    for (const { uid } of old?.owners ?? [])
      if (this.#nodes.get(uid)?.state === 'waits-for-dependents') look.add(uid);
    if (node.state === 'waits-for-dependents')
      for (const { uid } of this.dependentsOf(node.uid)) look.add(uid);
    return [...look];
  }

  /** Removes an object that was deleted. */
  remove(uid: string): string[] {
    if (this.#dependents.has(uid)) this.#deleted.add(uid);
    return this.forget(uid);
  }

  /**
   * Removes an object from the graph without marking it as deleted. Use this if the object can no longer be
   * read but may still exist.
   */
  forget(uid: string): string[] {
    const old = this.#nodes.get(uid);
    if (old === undefined) return [];
    this.#nodes.delete(uid);
    this.#unlink(old);
    const waiting = old.owners.filter(
      (owner) => this.#nodes.get(owner.uid)?.state === 'waits-for-dependents',
    );
    return [
      ...this.dependentsOf(uid).map((dependent) => dependent.uid),
      ...waiting.map((owner) => owner.uid),
    ];
  }

  /** Returns the known uids of one resource, for comparison with a new list. */
  uidsOf({ group, resource }: ResourceType): string[] {
    return [...this.#nodes.values()]
      .filter(({ type }) => type.group === group && type.resource === resource)
      .map(({ uid }) => uid);
  }

  #unlink(old: GraphNode): void {
    const owners = new Set(this.#nodes.get(old.uid)?.owners.map(({ uid }) => uid));
    for (const { uid } of old.owners) {
      if (owners.has(uid)) continue;
      const set = this.#dependents.get(uid);
      set?.delete(old.uid);
      if (set?.size !== 0) continue;
      this.#dependents.delete(uid);
      this.#deleted.delete(uid);
    }
  }
}

function isSame(a: GraphNode, b: GraphNode): boolean {
  return (
    a.type.version === b.type.version &&
    a.state === b.state &&
    a.name === b.name &&
    ownersText(a) === ownersText(b)
  );
}

function ownersText({ owners }: GraphNode): string {
  return owners.map((owner) => `${owner.uid} ${owner.blockOwnerDeletion === true}`).join();
}

/**
 * A bounded cache of owners that the API server reported as missing. Entries never become stale, because uids
 * are not reused. The key also includes the kind, name and namespace. Otherwise one incorrect reference to a
 * live owner would make that owner look absent to all its dependents.
 */
export class AbsentOwners {
  readonly #keys = new Set<string>();

  has(owner: Cached<OwnerReference>, namespace: string | undefined): boolean {
    return this.#keys.has(keyOf(owner, namespace));
  }
  add(owner: Cached<OwnerReference>, namespace: string | undefined): void {
    this.#keys.add(keyOf(owner, namespace));
    if (this.#keys.size <= ABSENT_OWNERS_MAX) return;
    const [oldest] = this.#keys;
    if (oldest !== undefined) this.#keys.delete(oldest);
  }
}

function keyOf({ apiVersion, kind, name, uid }: Cached<OwnerReference>, namespace = ''): string {
  return [apiVersion, kind, namespace, name, uid].join(' ');
}

const ABSENT_OWNERS_MAX = 1000;
