/**
 * Maintains the `Unused` condition of bound claims. Its `lastTransitionTime` tells an administrator since
 * when no pod has needed the claim.
 */
import {
  controllerOf,
  getCondition,
  isPodTerminal,
  isTerminating,
  PersistentVolumeClaim,
  setCondition,
} from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import { type Cached, copyOf } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { ifThere } from '../shared/writes.ts';

type CachedClaim = Cached<PersistentVolumeClaim>;

const USED = {
  type: 'Unused',
  status: 'False',
  reason: 'PodUsingPVC',
  message: 'A pod is currently referencing this PVC',
};
const UNUSED = {
  type: 'Unused',
  status: 'True',
  reason: 'NoPodsUsingPVC',
  message: 'No pods are currently referencing this PVC',
};

/** Updates the condition from `pods`, which are the pods that refer to the claim's name. */
export async function updateUnusedCondition(
  { client, clock }: ControllerDeps,
  claim: CachedClaim,
  pods: readonly CachedPod[],
): Promise<void> {
  // An unbound claim is skipped, because a write would conflict with those of the volume binder.
  if (isTerminating(claim) || claim.status?.phase !== 'Bound') return;

  const wanted = pods.some((pod) => needs(pod, claim)) ? USED : UNUSED;
  if (getCondition(claim.status.conditions, wanted.type)?.status === wanted.status) return;

  const changed = copyOf<PersistentVolumeClaim>(claim);
  const conditions = setCondition(changed.status?.conditions, wanted, rfc3339(clock.now()));
  changed.status = { ...changed.status, conditions };
  await ifThere(() => client.updateStatus(PersistentVolumeClaim, changed));
}

/** A pod needs its claims from its creation, even while it is unscheduled, until it has stopped for good. */
function needs(pod: CachedPod, claim: CachedClaim): boolean {
  const { initContainerStatuses, containerStatuses, ephemeralContainerStatuses } = pod.status ?? {};
  const mayRun = [initContainerStatuses, containerStatuses, ephemeralContainerStatuses].some((statuses) =>
    statuses?.some(({ state }) => state?.terminated === undefined && state?.waiting === undefined),
  );
  if (isPodTerminal(pod) || (isTerminating(pod) && !mayRun)) return false;

  // An ephemeral volume only uses a claim that the pod owns.
  const isNamed = pod.spec.volumes?.some(
    (volume) => volume.persistentVolumeClaim?.claimName === claim.metadata.name,
  );
  return isNamed === true || controllerOf(claim)?.uid === pod.metadata.uid;
}
