import type { AllocationResult, DeepReadonly } from '@kubelab/api';
import { amountsOf } from './capacity.ts';
import { deviceId, type DevicesInUse } from './types.ts';

export function devicesInUse(allocations: Iterable<DeepReadonly<AllocationResult>>): DevicesInUse {
  const whole = new Set<string>();
  const shared = new Set<string>();
  const capacity = new Map<string, Map<string, bigint>>();
  for (const { devices } of allocations)
    for (const { driver, pool, device, adminAccess, shareID, consumedCapacity = {} } of devices?.results ??
      []) {
      if (adminAccess === true) continue;
      const id = deviceId(driver, pool, device);
      if (shareID === undefined) {
        whole.add(id);
        continue;
      }
      shared.add(id);
      const sums = capacity.getOrInsertComputed(id, () => new Map<string, bigint>());
      for (const [name, amount] of amountsOf(consumedCapacity))
        sums.set(name, (sums.get(name) ?? 0n) + amount);
    }
  return { whole, shared, capacity };
}
