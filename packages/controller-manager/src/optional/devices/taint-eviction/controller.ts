/**
 * Device taint eviction controller — deletes pods that do not tolerate, or no longer tolerate, a NoExecute
 * taint of a device they use.
 * Reads: pods, resourceclaims, resourceslices, and devicetaintrules if their feature gate is on (cache).
 * Writes: pods/status (DisruptionTarget), pod deletions.
 * Invariants
 *   DTE-1  a pod is deleted only if a claim with a tainted device is reserved for it
 *   DTE-2  tolerationSeconds count from when the taint was added
 */
import {
  DeviceTaintRule,
  isTerminating,
  objectKey,
  Pod,
  ResourceClaim,
  ResourceSlice,
  semanticEqual,
  taintsByRules,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import type { Cached } from '../../../shared/objects.ts';
import { evictPod } from '../../../shared/pod-condition.ts';
import type { CachedPod } from '../../../shared/pods.ts';
import { type AllocatedDevice, evictionMs, hasSameTaints } from './plan.ts';

const DISRUPTION_TARGET = {
  reason: 'DeletionByDeviceTaintManager',
  message: 'Device Taint manager: deleting due to NoExecute taint',
};

export function deviceTaintEvictionController(
  { client, informers, events, clock }: ControllerDeps,
  { withRules }: { readonly withRules: boolean },
): ControllerSpec {
  const pods = informers.of(Pod);
  const claims = informers.of(ResourceClaim);
  const slices = informers.of(ResourceSlice);
  const rules = withRules ? informers.of(DeviceTaintRule) : undefined;
  /** Pods that tolerate a taint for a limited time. */
  const tolerating = new Set<ObjectKey>();

  return {
    name: 'device-taint-eviction',
    workers: 4,
    watch(enqueue) {
      const wakeUsers = ({ metadata, status }: Cached<ResourceClaim>) => {
        for (const { name } of status?.reservedFor ?? []) enqueue(`${metadata.namespace}/${name}`);
      };
      const wakeAll = () => claims.list().forEach(wakeUsers);
      const sliceChanged = ({ spec: { driver, pool } }: Cached<ResourceSlice>) => {
        const isAffected = (device: AllocatedDevice) => device.driver === driver && device.pool === pool.name;
        for (const claim of claims.list())
          if (claim.status?.allocation?.devices?.results?.some(isAffected) === true) wakeUsers(claim);
      };
      slices.addHandler({
        onAdd: (slice) => !hasSameTaints([], slice.spec.devices) && sliceChanged(slice),
        onUpdate: (old, slice) => !hasSameTaints(old.spec.devices, slice.spec.devices) && sliceChanged(slice),
        onDelete: (slice) => !hasSameTaints(slice.spec.devices, []) && sliceChanged(slice),
      });
      claims.addHandler({
        onAdd: wakeUsers,
        onUpdate: (old, claim) => !semanticEqual(old.status, claim.status) && wakeUsers(claim),
      });
      pods.addHandler({
        onUpdate: (old, pod) =>
          old.spec.nodeName !== pod.spec.nodeName && claimsOf(pod).length > 0 && enqueue(objectKey(pod)),
        onDelete: (pod) => tolerating.delete(objectKey(pod)),
      });
      rules?.addHandler({
        onAdd: wakeAll,
        onUpdate: (old, rule) => !semanticEqual(old.spec, rule.spec) && wakeAll(),
        onDelete: wakeAll,
      });
    },
    async reconcile(key) {
      const pod = pods.get(key);
      if (pod === undefined || isTerminating(pod) || !pod.spec.nodeName) return done;
      const endMs = evictionMs(claimsOf(pod), taintsOf); // DTE-1, DTE-2
      if (endMs === undefined) {
        if (tolerating.delete(key)) tell(pod, 'Cancelling deletion');
        return done;
      }
      const leftMs = endMs - clock.now();
      if (leftMs > 0) {
        tolerating.add(key);
        return { requeueAfterMs: leftMs };
      }
      tolerating.delete(key);
      tell(pod, 'Marking for deletion');
      await evictPod(client, pod, DISRUPTION_TARGET, rfc3339(clock.now()));
      return done;
    },
  };

  function claimsOf({ metadata: { namespace = '', uid } }: CachedPod): readonly Cached<ResourceClaim>[] {
    return claims
      .byNamespace(namespace)
      .filter(({ status }) => status?.reservedFor?.some((consumer) => consumer.uid === uid) === true);
  }

  /**
   * Returns a device's taints. Uses the pool's newest generation, because a driver adds new slices before it
   * deletes the old ones.
   */
  function taintsOf(place: AllocatedDevice) {
    const ofPool = slices
      .list()
      .filter(({ spec }) => spec.driver === place.driver && spec.pool.name === place.pool);
    const newest = Math.max(...ofPool.map(({ spec }) => spec.pool.generation));
    const device = ofPool
      .filter(({ spec }) => spec.pool.generation === newest)
      .flatMap(({ spec }) => spec.devices ?? [])
      .find(({ name }) => name === place.device);
    return [...(device?.taints ?? []), ...taintsByRules(rules?.list() ?? [], place)];
  }

  function tell(pod: CachedPod, message: string): void {
    events.event(pod, 'Normal', 'DeviceTaintManagerEviction', message);
  }
}
