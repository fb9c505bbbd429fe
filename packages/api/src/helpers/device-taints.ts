import type { DeviceTaint, DeviceTaintRule } from '../generated/kinds.ts';
import type { DeepReadonly } from './deep-readonly.ts';

/**
 * Returns the taints that DeviceTaintRules add to a device. A rule without a selector matches no device, and
 * a rule with `all: true` or an empty selector matches all devices.
 */
export function taintsByRules(
  rules: readonly DeepReadonly<DeviceTaintRule>[],
  place: { readonly driver: string; readonly pool: string; readonly device: string },
): readonly DeepReadonly<DeviceTaint>[] {
  const isFor = ({ spec: { deviceSelector: wanted } }: DeepReadonly<DeviceTaintRule>) =>
    wanted !== undefined &&
    (wanted.driver ?? place.driver) === place.driver &&
    (wanted.pool ?? place.pool) === place.pool &&
    (wanted.device ?? place.device) === place.device;
  return rules.filter(isFor).map(({ spec }) => spec.taint);
}
