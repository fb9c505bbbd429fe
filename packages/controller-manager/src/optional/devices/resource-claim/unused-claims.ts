import { isPodTerminal, isTerminating, Pod, ResourceClaim } from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import { type Cached, refOf } from '../../../shared/objects.ts';
import type { CachedPod } from '../../../shared/pods.ts';
import { ifThere } from '../../../shared/writes.ts';

export type CachedClaim = Cached<ResourceClaim>;
type Consumer = NonNullable<NonNullable<CachedClaim['status']>['reservedFor']>[number];

const FINALIZER = 'resource.kubernetes.io/delete-protection';

/** Reports whether the pod is certain to have no running containers, now or later. */
export function isPodDone(pod: CachedPod): boolean {
  return isPodTerminal(pod) || (isTerminating(pod) && !pod.spec.nodeName);
}

/**
 * Removes terminated pods from a claim's reservations, and releases its devices when no reservation is left.
 */
export function unusedClaims({ client, informers }: ControllerDeps) {
  const pods = informers.of(Pod);

  return async (claim: CachedClaim): Promise<void> => {
    const reserved = claim.status?.reservedFor ?? [];
    const inUse: Consumer[] = [];
    for (const consumer of reserved) if (await mayRun(claim, consumer)) inUse.push(consumer); // RCL-2
    const isUnused = inUse.length === 0;
    // A driver may allocate a claim before any pod uses it, so only a claim that was in use is deallocated.
    if (inUse.length < reserved.length) await write(claim, inUse);
    else if (isUnused && isTerminating(claim) && isHeld(claim)) await write(claim, []);
    if (isUnused && !isTerminating(claim) && isLeftBehind(claim))
      await ifThere(() =>
        client.delete(ResourceClaim, refOf(claim), { preconditions: { uid: claim.metadata.uid } }),
      );
  };

  async function write(claim: CachedClaim, reservedFor: readonly Consumer[]): Promise<void> {
    const { allocation, reservedFor: _, ...rest } = claim.status ?? {};
    const isFreed = reservedFor.length === 0 && isHeld(claim);
    const status = {
      ...rest,
      ...(isFreed || allocation === undefined ? {} : { allocation }),
      ...(reservedFor.length === 0 ? {} : { reservedFor }),
    };
    const isChanged =
      allocation !== undefined || reservedFor.length < (claim.status?.reservedFor ?? []).length;
    const current = isChanged ? await client.updateStatus(ResourceClaim, { ...claim, status }) : claim;
    if (!isFreed || !isHeld(current)) return;
    const finalizers = current.metadata.finalizers?.filter((name) => name !== FINALIZER);
    await client.update(ResourceClaim, { ...current, metadata: { ...current.metadata, finalizers } });
  }

  async function mayRun(claim: CachedClaim, { name, uid, resource }: Consumer): Promise<boolean> {
    if (resource !== Pod.resource) return true;
    const { namespace = '' } = claim.metadata;
    const seen = pods.get(`${namespace}/${name}`);
    // Fall back to the API server, because the scheduler may have reserved the claim for a pod that is not in
    // the cache yet.
    const pod = seen?.metadata.uid === uid ? seen : await ifThere(() => client.get(Pod, { namespace, name }));
    return pod?.metadata.uid === uid && !isPodDone(pod);
  }

  /**
   * Whether the claim was generated for a pod that has terminated. The garbage collector would not delete
   * such a claim until the pod is deleted, which may be much later.
   */
  function isLeftBehind({ metadata }: CachedClaim): boolean {
    const owner = metadata.ownerReferences?.find((one) => one.controller === true && one.kind === Pod.kind);
    const pod = owner === undefined ? undefined : pods.get(`${metadata.namespace}/${owner.name}`);
    return pod !== undefined && (pod.metadata.uid !== owner?.uid || isPodDone(pod));
  }
}

const isHeld = ({ metadata }: CachedClaim): boolean => metadata.finalizers?.includes(FINALIZER) === true;
