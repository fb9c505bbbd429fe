import type { ResourceClaim } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import type { QuotaRules } from '../../../kind-rules.ts';
import type { MutableResourceList } from '../../../quota/resource-list.ts';

const DEVICES_MARK = '.deviceclass.resource.k8s.io/devices';
const DEVICES_PER_CLAIM_MAX = 32;

export const resourceClaimQuota: QuotaRules<ResourceClaim> = {
  usage: deviceUsage,
  concerns: (name) => name.endsWith(DEVICES_MARK),
};

/** Counts the most devices that the claim can get from each class. */
function deviceUsage({ spec }: DeepReadonly<ResourceClaim>): MutableResourceList {
  const usage: MutableResourceList = {};
  for (const { exactly, firstAvailable = [] } of spec.devices?.requests ?? []) {
    const alternatives = exactly === undefined ? firstAvailable : [exactly];
    for (const [deviceClass, ofClass] of Map.groupBy(
      alternatives,
      ({ deviceClassName }) => deviceClassName,
    )) {
      const counts = ofClass.map(({ allocationMode, count = 1 }) =>
        allocationMode === 'All' ? DEVICES_PER_CLAIM_MAX : count,
      );
      const name = `${deviceClass}${DEVICES_MARK}`;
      usage[name] = String(Number(usage[name] ?? 0) + Math.max(...counts));
    }
  }
  return usage;
}
