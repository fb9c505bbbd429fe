/**
 * CSI volumes. `node-volume-limits.ts` enforces the attach limit of each node; the free space that drivers report is passed on to
 * `filters/volume-binding.ts`.
 * Its other parts are `optional/csi/` in `apiserver`, `controller-manager` and `kubelet`; its kinds are in `api/src/kinds/storage/`.
 */
import { CSIDriver, CSINode, CSIStorageCapacity } from '@kubelab/api';
import { anyChange } from '../../shell/events.ts';
import type { OptionalPart } from '../part.ts';
import { nodeVolumeLimits } from './node-volume-limits.ts';

export const csi: OptionalPart = {
  filter: { plugin: nodeVolumeLimits, before: 'VolumeBinding' },
  start({ informers }, happened) {
    const nodes = informers.of(CSINode);
    const drivers = informers.of(CSIDriver);
    const capacities = informers.of(CSIStorageCapacity);
    // Retry waiting pods when these objects change, because a driver only reports its limits and free space after it has started.
    for (const informer of [nodes, drivers, capacities])
      informer.addHandler(anyChange(() => happened('Volume')));
    return {
      objects: {
        csiNode: (name) => nodes.get(name),
        csiDriver: (name) => drivers.get(name),
        storageCapacities: () => capacities.list(),
      },
    };
  },
};
