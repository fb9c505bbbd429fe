/**
 * The scheduler's part of dynamic resource allocation (DRA). `ledger.ts` tracks which devices are free.
 * `pod-plan.ts` allocates them, using `core/allocate.ts`. `filter.ts` and `score.ts` filter and score nodes.
 * `claim-writer.ts` writes the allocation to the ResourceClaims.
 *
 * The rest of DRA is in `optional/devices/` of `apiserver`, `controller-manager` and `kubelet`. The API kinds
 * are in `api/src/kinds/resource/`.
 */
import { DeviceClass, ResourceClaim, ResourceSlice } from '@kubelab/api';
import { anyChange } from '../../shell/events.ts';
import type { OptionalPart } from '../part.ts';
import { dynamicResources } from './filter.ts';
import { DeviceLedger } from './ledger.ts';
import { dynamicResourcesScore } from './score.ts';

export const devices: OptionalPart = {
  filter: { plugin: dynamicResources, before: 'NodeDeclaredFeatures' },
  score: { plugin: dynamicResourcesScore, weight: 2 },
  start(deps, happened, { wholeCapacities = false }) {
    const changed = () => happened('Device');
    const ledger = new DeviceLedger({ ...deps, wholeCapacities }, changed);
    deps.informers.of(ResourceClaim).addHandler(anyChange(changed));
    deps.informers.of(ResourceSlice).addHandler(anyChange(changed));
    deps.informers.of(DeviceClass).addHandler(anyChange(() => happened('DeviceClass')));
    return { objects: { devices: ledger }, preBind: ledger };
  },
};
