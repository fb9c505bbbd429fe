/** What the server itself changes in the kinds of `resource.k8s.io`. */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type { DeviceTaintRule, ResourceClaim, ResourceSlice } from '../generated/types.ts';
import { dropReleasedDevices } from '../kinds/resource/resource-claim/status.ts';
import type { KubeObject } from '../meta.ts';

/**
 * Sets the time of taints that have none. For a rule it is the time of the effect, because a claim may tolerate an effect for a while: if
 * only the effect was changed, that time begins anew.
 */
export function stampTaints(rt: NamedResource, object: KubeObject, now: string, old?: KubeObject): void {
  switch (qualifiedResource(rt)) {
    case 'resourceslices.resource.k8s.io':
      for (const { taints } of (object as ResourceSlice).spec?.devices ?? [])
        for (const taint of taints ?? []) taint.timeAdded ??= now;
      return;
    case 'devicetaintrules.resource.k8s.io': {
      const taint = (object as DeviceTaintRule).spec?.taint;
      const before = (old as DeviceTaintRule | undefined)?.spec?.taint;
      if (taint === undefined) return;
      taint.timeAdded ??= now;
      const isNewEffect = before !== undefined && before.effect !== taint.effect;
      if (isNewEffect && before.timeAdded === taint.timeAdded) taint.timeAdded = now;
    }
  }
}

/** For these kinds, the status comes without any metadata, and without reports about devices that a claim no longer has. */
export function keepDeviceStatus(object: KubeObject, old: KubeObject): void {
  for (const field of ['labels', 'annotations', 'finalizers'] as const)
    Object.assign(object.metadata, { [field]: old.metadata[field] });
  if (object.kind === 'ResourceClaim') dropReleasedDevices(object as ResourceClaim, old as ResourceClaim);
}
