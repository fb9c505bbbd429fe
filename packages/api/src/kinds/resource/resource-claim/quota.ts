import type { ResourceClaim } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import {
  classForResource,
  DEVICE_CLASS_RESOURCE_PREFIX,
  EXTENDED_RESOURCE_CLAIM_ANNOTATION,
} from '../../../helpers/device-classes.ts';
import { controllerOf } from '../../../helpers/owners.ts';
import type { QuotaRules, RelatedObjects } from '../../../kind-rules.ts';
import { growth, type MutableResourceList } from '../../../quota/resource-list.ts';
import { podQuota } from '../../core/pod/quota.ts';

type Claim = DeepReadonly<ResourceClaim>;

const DEVICES_MARK = '.deviceclass.resource.k8s.io/devices';
const DEVICES_PER_CLAIM_MAX = 32;

export const resourceClaimQuota: QuotaRules<ResourceClaim> = {
  usage: claimUsage,
  concerns: (name) => name.endsWith(DEVICES_MARK) || (name.startsWith('requests.') && name.includes('/')),
};

/**
 * Returns a claim's quota usage. Each device counts against its DeviceClass and against the extended
 * resources that the class provides.
 */
function claimUsage(claim: Claim, nowMs: number, related?: RelatedObjects): MutableResourceList {
  const classes = related?.deviceClasses() ?? [];
  const byClass: MutableResourceList = {};
  const extended: MutableResourceList = {};
  for (const [className, count] of deviceCounts(claim)) {
    byClass[className + DEVICES_MARK] = String(count);
    extended[`requests.${DEVICE_CLASS_RESOURCE_PREFIX}${className}`] = String(count);
    const name = classes.find(({ metadata }) => metadata.name === className)?.spec.extendedResourceName;
    if (name !== undefined && classForResource(name, classes)?.metadata.name === className)
      extended[`requests.${name}`] = String(count);
  }
  const pod = related === undefined ? undefined : requestingPod(claim, related);
  // Subtract the pod's own requests, because the quota has already been charged for them.
  return { ...byClass, ...growth(extended, (pod && podQuota.usage?.(pod, nowMs)) ?? {}) };
}

/** Returns the maximum number of devices that can be allocated to the claim from each DeviceClass. */
function deviceCounts({ spec }: Claim): Map<string, number> {
  const totals = new Map<string, number>();
  for (const { exactly, firstAvailable = [] } of spec.devices?.requests ?? []) {
    const alternatives = exactly === undefined ? firstAvailable : [exactly];
    for (const [className, ofClass] of Map.groupBy(alternatives, ({ deviceClassName }) => deviceClassName)) {
      const counts = ofClass.map(({ allocationMode, count = 1 }) =>
        allocationMode === 'All' ? DEVICES_PER_CLAIM_MAX : count,
      );
      totals.set(className, (totals.get(className) ?? 0) + Math.max(...counts));
    }
  }
  return totals;
}

/**
 * If this claim was created for a pod's extended resource requests, returns that pod. If the pod has several
 * such claims, it is returned for only one of them, so that extra claims cannot bypass a quota.
 */
function requestingPod(claim: Claim, related: RelatedObjects) {
  const owner = extendedClaimOwner(claim);
  const pod = owner && related.pod(owner.name);
  if (pod === undefined || pod.metadata.uid !== owner?.uid) return undefined;
  const chosen =
    pod.status?.extendedResourceClaimStatus?.resourceClaimName ??
    related.claims().find((other) => extendedClaimOwner(other)?.uid === owner.uid)?.metadata.name;
  return chosen === undefined || chosen === claim.metadata.name ? pod : undefined;
}

function extendedClaimOwner(claim: Claim) {
  const isExtended = claim.metadata.annotations?.[EXTENDED_RESOURCE_CLAIM_ANNOTATION] === 'true';
  return isExtended ? controllerOf(claim) : undefined;
}
