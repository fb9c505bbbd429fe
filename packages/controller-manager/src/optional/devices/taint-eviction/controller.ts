/**
 * Device taint eviction controller — deletes pods that do not tolerate, or no longer tolerate, a NoExecute
 * taint of a device they use. It also reports the evictions of each DeviceTaintRule in the rule's status.
 * Reads: pods, resourceclaims, resourceslices, devicetaintrules (cache).
 * Writes: pods/status (DisruptionTarget), pod deletions, devicetaintrules/status.
 * Invariants
 *   DTE-1  a pod is deleted only if a claim with a tainted device is reserved for it
 *   DTE-2  tolerationSeconds count from when the taint was added
 */
import {
  type DeviceTaint,
  DeviceTaintRule,
  getCondition,
  isTerminating,
  newestSlices,
  objectKey,
  Pod,
  ResourceClaim,
  ResourceSlice,
  semanticEqual,
  taintsByRules,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey, type Result } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import { type Cached, timeMs } from '../../../shared/objects.ts';
import { evictPod } from '../../../shared/pod-condition.ts';
import type { CachedPod } from '../../../shared/pods.ts';
import { onAny } from '../../../shared/watching.ts';
import { type AllocatedDevice, evictionMs, hasSameTaints } from './plan.ts';
import { EVICTION_IN_PROGRESS, ruleCondition } from './rule-status.ts';

const DISRUPTION_TARGET = {
  reason: 'DeletionByDeviceTaintManager',
  message: 'Device Taint manager: deleting due to NoExecute taint',
};
/** While a rule evicts pods, its status is updated at most this often. */
const RULE_STATUS_MS = 10_000;

type Place = Pick<AllocatedDevice, 'driver' | 'pool' | 'device'>;
const idOf = ({ driver, pool, device }: Place): string => `${driver}/${pool}/${device}`;

export function deviceTaintEvictionController({
  client,
  informers,
  events,
  clock,
}: ControllerDeps): ControllerSpec {
  const pods = informers.of(Pod);
  const claims = informers.of(ResourceClaim);
  const slices = informers.of(ResourceSlice);
  const rules = informers.of(DeviceTaintRule);
  /** Pods that tolerate a taint for a limited time. */
  const tolerating = new Set<ObjectKey>();
  /** The number of pods that each rule has evicted, by the rule's UID. */
  const evicted = new Map<string, number>();
  /** The UIDs of evicted pods. The cache may not show yet that they are terminating. */
  const leaving = new Set<string>();
  /** The devices of all slices by ID. Computed when needed. */
  let published: Map<string, Place & { readonly taints: readonly Cached<DeviceTaint>[] }> | undefined;
  let wakeRule: (rule: Cached<DeviceTaintRule>) => void;

  return {
    name: 'device-taint-eviction',
    workers: 4,
    watch(enqueue) {
      wakeRule = ({ metadata }) => enqueue(metadata.name);
      const wakeUsers = ({ metadata, status }: Cached<ResourceClaim>) => {
        for (const { name } of status?.reservedFor ?? []) enqueue(`${metadata.namespace}/${name}`);
      };
      const wakeAll = () => claims.list().forEach(wakeUsers);
      const sliceChanged = ({ spec: { driver, pool } }: Cached<ResourceSlice>) => {
        const isAffected = (device: AllocatedDevice) => device.driver === driver && device.pool === pool.name;
        for (const claim of claims.list())
          if (claim.status?.allocation?.devices?.results?.some(isAffected) === true) wakeUsers(claim);
      };
      onAny(slices, () => (published = undefined));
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
        onDelete(pod) {
          leaving.delete(pod.metadata.uid);
          if (tolerating.delete(objectKey(pod))) rules.list().forEach(wakeRule);
        },
      });
      const ruleChanged = (rule: Cached<DeviceTaintRule>) => {
        wakeRule(rule);
        wakeAll();
      };
      rules.addHandler({
        onAdd: ruleChanged,
        onUpdate: (old, rule) => !semanticEqual(old.spec, rule.spec) && ruleChanged(rule),
        onDelete({ metadata }) {
          evicted.delete(metadata.uid);
          wakeAll();
        },
      });
    },
    // Only a pod's key has a namespace.
    reconcile: (key) => (key.includes('/') ? evictIfDue(key) : reportRule(key)),
  };

  async function evictIfDue(key: ObjectKey): Promise<Result> {
    const pod = pods.get(key);
    if (pod === undefined || !isEvictable(pod)) return done;
    const own = claimsOf(pod);
    const endMs = evictionMs(own, taintsOf); // DTE-1, DTE-2
    if (endMs === undefined) {
      if (!tolerating.delete(key)) return done;
      tell(pod, 'Cancelling deletion');
      rules.list().forEach(wakeRule);
      return done;
    }

    const causes = rules
      .list()
      .filter((rule) => evictionMs(own, (place) => taintsByRules([rule], place)) !== undefined);
    const leftMs = endMs - clock.now();
    if (leftMs > 0) {
      tolerating.add(key);
      causes.forEach(wakeRule);
      return { requeueAfterMs: leftMs };
    }

    tolerating.delete(key);
    tell(pod, 'Marking for deletion');
    await evictPod(client, pod, DISRUPTION_TARGET, rfc3339(clock.now()));
    if (pods.get(key)?.metadata.uid === pod.metadata.uid) leaving.add(pod.metadata.uid);
    for (const rule of causes) {
      evicted.set(rule.metadata.uid, (evicted.get(rule.metadata.uid) ?? 0) + 1);
      wakeRule(rule);
    }
    return done;
  }

  async function reportRule(name: ObjectKey): Promise<Result> {
    const rule = rules.get(name);
    if (rule === undefined) return done;
    const { uid, generation } = rule.metadata;
    const old = getCondition(rule.status?.conditions, EVICTION_IN_PROGRESS);
    if (old !== undefined && old.observedGeneration === generation) {
      if (rule.spec.taint.effect !== 'NoExecute') return done;
      const leftMs = timeMs(old.lastTransitionTime) + RULE_STATUS_MS - clock.now();
      if (leftMs > 0) return { requeueAfterMs: leftMs };
    }

    const condition = ruleCondition(rule, impactOf(rule));
    const { lastTransitionTime: _, ...before } = old ?? {};
    if (!semanticEqual(before, condition)) {
      const conditions = [{ ...condition, lastTransitionTime: rfc3339(clock.now()) }];
      const patch = { metadata: { uid }, status: { conditions } };
      await client.patch(DeviceTaintRule, { name }, patch, { subresource: 'status' });
    }
    return done;
  }

  function impactOf(rule: Cached<DeviceTaintRule>) {
    const isSelected = (place: Place) => taintsByRules([rule], place).length > 0;
    const evicting = (place: Place) =>
      isSelected(place) ? [{ ...rule.spec.taint, effect: 'NoExecute' }] : [];
    const pending = new Set<CachedPod>();
    let allocatedDevices = 0;
    for (const claim of claims.list()) {
      allocatedDevices += claim.status?.allocation?.devices?.results?.filter(isSelected).length ?? 0;
      if (evictionMs([claim], evicting) === undefined) continue;
      for (const { name, uid } of claim.status?.reservedFor ?? []) {
        const pod = pods.get(`${claim.metadata.namespace}/${name}`);
        if (pod?.metadata.uid === uid && isEvictable(pod)) pending.add(pod);
      }
    }

    return {
      publishedDevices: [...publishedDevices().values()].filter(isSelected).length,
      allocatedDevices,
      pendingPods: [...pending],
      evictedPods: evicted.get(rule.metadata.uid) ?? 0,
    };
  }

  function isEvictable(pod: CachedPod): boolean {
    return Boolean(pod.spec.nodeName) && !isTerminating(pod) && !leaving.has(pod.metadata.uid);
  }

  function claimsOf({ metadata, spec, status }: CachedPod): readonly Cached<ResourceClaim>[] {
    const references = [
      ...(spec.resourceClaims ?? []),
      ...(status?.resourceClaimStatuses ?? []),
      status?.extendedResourceClaimStatus,
    ];
    return references
      .flatMap(
        (one) =>
          (one?.resourceClaimName && claims.get(`${metadata.namespace}/${one.resourceClaimName}`)) || [],
      )
      .filter((claim) => claim.status?.reservedFor?.some(({ uid }) => uid === metadata.uid) === true);
  }

  function taintsOf(place: Place) {
    return [...(publishedDevices().get(idOf(place))?.taints ?? []), ...taintsByRules(rules.list(), place)];
  }

  /** Uses each pool's newest generation, because a driver adds new slices before it deletes the old ones. */
  function publishedDevices() {
    published ??= new Map(
      [...newestSlices(slices.list()).values()].flat().flatMap(({ spec: { driver, pool, devices = [] } }) =>
        devices.map(({ name, taints = [] }) => {
          const place = { driver, pool: pool.name, device: name };
          return [idOf(place), { ...place, taints }] as const;
        }),
      ),
    );
    return published;
  }

  function tell(pod: CachedPod, message: string): void {
    events.event(pod, 'Normal', 'DeviceTaintManagerEviction', message);
  }
}
