import type { ResourceClaim } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import type { MutableResourceList } from '../../../quota/resource-list.ts';

export const DEVICES_MARK = '.deviceclass.resource.k8s.io/devices';

export function deviceUsage({ spec }: DeepReadonly<ResourceClaim>): MutableResourceList {
  const usage: MutableResourceList = {};
  for (const { exactly } of spec.devices?.requests ?? []) {
    if (exactly === undefined) continue;
    const name = `${exactly.deviceClassName}${DEVICES_MARK}`;
    usage[name] = String(Number(usage[name] ?? 0) + (exactly.count ?? 1));
  }
  return usage;
}
