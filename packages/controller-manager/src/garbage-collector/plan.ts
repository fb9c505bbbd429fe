/**
 * Decides what to do with an object, given the state of each of its owners: keep it, remove its references to
 * some owners, or delete it. Nothing here does I/O.
 *
 * In Kubernetes: `classifyReferences` and `attemptToDeleteItem` in
 * pkg/controller/garbagecollector/garbagecollector.go.
 */
import type { GraphNode } from './graph.ts';

/**
 * The state of an owner according to the API server:
 * - `solid`: it exists with this uid
 * - `absent`: it does not exist, or another object has its name
 * - `waiting`: it is in foreground deletion and waits for its dependents
 */
export type OwnerVerdict = 'solid' | 'absent' | 'waiting';

export type DeletionPolicy = 'Orphan' | 'Foreground' | 'Background';

export type Collection =
  | { readonly type: 'keep' }
  /** Removes the references to owners that are gone, and keeps the object because it has other owners. */
  | { readonly type: 'drop-owners'; readonly uids: readonly string[] }
  | {
      readonly type: 'delete';
      readonly policy: DeletionPolicy;
      /**
       * Whether to clear `blockOwnerDeletion` on this object's owner references. Otherwise two objects in
       * foreground deletion could wait for each other forever.
       */
      readonly unblockOwners: boolean;
    };

/** GC-2: an object is never deleted if it has an existing (`solid`) owner, or if it never had an owner. */
export function planCollection(
  verdicts: ReadonlyMap<string, OwnerVerdict>,
  dependents: readonly GraphNode[],
  finalizers: { readonly orphan: boolean; readonly foreground: boolean },
): Collection {
  const all = [...verdicts];
  if (all.length === 0) return { type: 'keep' };
  const gone = all.filter(([, verdict]) => verdict !== 'solid').map(([uid]) => uid);
  if (gone.length < all.length)
    return gone.length === 0 ? { type: 'keep' } : { type: 'drop-owners', uids: gone };
  const isAwaited = all.some(([, verdict]) => verdict === 'waiting');
  if (isAwaited && dependents.length > 0) {
    const unblockOwners = dependents.some(({ state }) => state === 'waits-for-dependents');
    return { type: 'delete', policy: 'Foreground', unblockOwners };
  }
  const policy = finalizers.orphan ? 'Orphan' : finalizers.foreground ? 'Foreground' : 'Background';
  return { type: 'delete', policy, unblockOwners: false };
}

/** Returns the dependents that block the owner's foreground deletion with `blockOwnerDeletion`. */
export function blockers(owner: GraphNode, dependents: readonly GraphNode[]): GraphNode[] {
  return dependents.filter((dependent) =>
    dependent.owners.some(({ uid, blockOwnerDeletion }) => uid === owner.uid && blockOwnerDeletion === true),
  );
}
