import type { ResourceClaim } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import type { QuotaRules } from '../../../kind-rules.ts';
import type { MutableResourceList } from '../../../quota/resource-list.ts';

const DEVICES_MARK = '.deviceclass.resource.k8s.io/devices';

export const resourceClaimQuota: QuotaRules<ResourceClaim> = {
  usage: deviceUsage,
  concerns: (name) => name.endsWith(DEVICES_MARK),
};

function deviceUsage({ spec }: DeepReadonly<ResourceClaim>): MutableResourceList {
  const usage: MutableResourceList = {};
  for (const { exactly } of spec.devices?.requests ?? []) {
    if (exactly === undefined) continue;
    const name = `${exactly.deviceClassName}${DEVICES_MARK}`;
    usage[name] = String(Number(usage[name] ?? 0) + (exactly.count ?? 1));
  }
  return usage;
}
