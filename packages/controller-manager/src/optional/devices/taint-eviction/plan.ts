import {
  type Device,
  type DeviceRequestAllocationResult,
  type DeviceTaint,
  type ResourceClaim,
  semanticEqual,
  tolerates,
} from '@kubelab/api';
import { type Cached, timeMs } from '../../../shared/objects.ts';

export type AllocatedDevice = Cached<DeviceRequestAllocationResult>;

const EFFECT = 'NoExecute';

/**
 * Returns the time (ms since the epoch) at which pods that use the claims must be evicted, or undefined if
 * never. It is based on the taint's `timeAdded`, so a controller restart does not change it.
 */
export function evictionMs(
  claims: readonly Cached<ResourceClaim>[],
  taintsOf: (device: AllocatedDevice) => readonly Cached<DeviceTaint>[],
): number | undefined {
  const times = claims
    .flatMap(({ status }) => status?.allocation?.devices?.results ?? [])
    .flatMap((device) => taintsOf(device).flatMap((taint) => endOf(taint, device.tolerations) ?? []));
  return times.length === 0 ? undefined : Math.min(...times);
}

function endOf(
  taint: Cached<DeviceTaint>,
  tolerations: AllocatedDevice['tolerations'] = [],
): number | undefined {
  if (taint.effect !== EFFECT) return undefined;
  const matching = tolerations.filter((one) => tolerates(one, taint));
  if (matching.some(({ tolerationSeconds }) => tolerationSeconds === undefined)) return undefined;
  const seconds = matching.map(({ tolerationSeconds = 0 }) => Math.max(0, tolerationSeconds));
  return timeMs(taint.timeAdded) + 1000 * (seconds.length === 0 ? 0 : Math.min(...seconds));
}

/** Whether two versions of a slice have the same NoExecute taints. */
export function hasSameTaints(before: readonly Cached<Device>[] = [], now: typeof before = []): boolean {
  const evicting = (devices: typeof before) =>
    devices.flatMap(({ name, taints = [] }) =>
      taints.filter(({ effect }) => effect === EFFECT).map((taint) => ({ name, taint })),
    );
  return semanticEqual(evicting(before), evicting(now));
}
