import {
  controllerOf,
  type KubeObject,
  newControllerRef,
  type NewMeta,
  type ResourceType,
} from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import { allOrThrow } from './slow-start.ts';
import { ifThere, patchSeen } from './writes.ts';
import { refOf, type Cached } from './objects.ts';

const ORPHANS = 'orphans';

/** Adopts and releases objects according to `matches`, and returns the owner's objects. */
export type Claimer<T> = (
  owner: Cached<KubeObject>,
  matches: (object: Cached<T>) => boolean,
) => Promise<Cached<T>[]>;

/**
 * Returns a function that adopts and releases objects for an owner. Must be called before the informers
 * start, because it adds an index of orphaned objects. Adopted objects get the `finalizer`, if one is given.
 */
export function claimer<T extends KubeObject>(
  { client, informers }: Pick<ControllerDeps, 'client' | 'informers'>,
  ownerType: ResourceType,
  type: ResourceType<T>,
  finalizer?: string,
): Claimer<T> {
  const objects = informers.of(type);
  objects.addIndex(ORPHANS, (object) =>
    controllerOf(object) === undefined ? [(object as Cached<KubeObject>).metadata.namespace ?? ''] : [],
  );
  return (owner, matches) => {
    const { uid, namespace = '' } = owner.metadata;
    const candidates = [...objects.ownedBy(uid), ...objects.byIndex(ORPHANS, namespace)];
    return carryOut(owner, planClaim(owner, candidates, matches));
  };

  /**
   * Adopts and releases objects according to the plan, and returns the owner's objects. Before adopting,
   * checks with the API server that the owner still exists, because the cache may be stale. Every write uses
   * the object's uid and resourceVersion as preconditions.
   */
  async function carryOut(owner: Cached<KubeObject>, plan: ClaimPlan<Cached<T>>): Promise<Cached<T>[]> {
    const { owned, toAdopt, toRelease } = plan;
    const otherOwners = ({ metadata }: Cached<KubeObject>) =>
      metadata.ownerReferences?.filter(({ uid }) => uid !== owner.metadata.uid) ?? [];
    if (toAdopt.length > 0) await assertOwnerLives(owner);
    for (const object of toAdopt as readonly Cached<KubeObject>[]) {
      const adopted = await writeMetadata(object, {
        ownerReferences: [...otherOwners(object), newControllerRef(owner, ownerType)],
        ...(finalizer !== undefined && {
          finalizers: [...new Set(object.metadata.finalizers).add(finalizer)],
        }),
      });
      if (adopted !== undefined) owned.push(adopted as Cached<T>);
    }
    await allOrThrow(
      (toRelease as readonly Cached<KubeObject>[]).map((object) =>
        writeMetadata(object, { ownerReferences: otherOwners(object) }),
      ),
    );
    return owned;
  }

  /** Returns undefined if the object has already been deleted. */
  function writeMetadata(object: Cached<KubeObject>, metadata: Cached<NewMeta>) {
    return ifThere(() => patchSeen(client, type, object, { metadata }));
  }

  async function assertOwnerLives(owner: Cached<KubeObject>): Promise<void> {
    const live = await client.get(ownerType, refOf(owner));
    if (live.metadata.uid !== owner.metadata.uid || live.metadata.deletionTimestamp !== undefined) {
      throw new Error(
        `${ownerType.kind} ${owner.metadata.name} cannot adopt objects because it is deleted or being deleted`,
      );
    }
  }
}

/** The changes to make an owner's objects consistent with its selector. */
interface ClaimPlan<T> {
  readonly owned: T[];
  readonly toAdopt: T[];
  readonly toRelease: T[];
}

/**
 * RS-1: an object belongs to the owner if its controllerRef names the owner and the selector matches.
 * Matching orphans are adopted, and owned objects that no longer match are released. Objects that are being
 * deleted are not changed, and an owner that is being deleted adopts nothing.
 */
function planClaim<T extends Cached<KubeObject>>(
  owner: Cached<KubeObject>,
  candidates: readonly T[],
  matches: (object: T) => boolean,
): ClaimPlan<T> {
  const plan: ClaimPlan<T> = { owned: [], toAdopt: [], toRelease: [] };
  const isOwnerDeleted = owner.metadata.deletionTimestamp !== undefined;
  for (const object of candidates) {
    const isDeleted = object.metadata.deletionTimestamp !== undefined;
    const controller = controllerOf(object);
    if (controller !== undefined) {
      if (controller.uid !== owner.metadata.uid) continue;
      if (matches(object)) plan.owned.push(object);
      else if (!isDeleted && !isOwnerDeleted) plan.toRelease.push(object);
    } else if (matches(object) && !isDeleted && !isOwnerDeleted) {
      plan.toAdopt.push(object);
    }
  }
  return plan;
}
