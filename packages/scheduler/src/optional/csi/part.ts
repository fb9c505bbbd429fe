/**
 * Adds CSI volume support to the scheduler. `node-volume-limits.ts` enforces each node's limit on attached
 * volumes. The free space that drivers report is passed to `filters/volume-binding.ts`.
 *
 * The rest of CSI support is in the `optional/csi/` folders of `apiserver`, `controller-manager` and
 * `kubelet`. The CSI API kinds are in `api/src/kinds/storage/`.
 */
import { CSIDriver, CSINode, CSIStorageCapacity, type DeepReadonly } from '@kubelab/api';
import { anyChange } from '../../shell/events.ts';
import type { OptionalPart } from '../part.ts';
import { nodeVolumeLimits } from './node-volume-limits.ts';

export const csi: OptionalPart = {
  filter: { plugin: nodeVolumeLimits, before: 'VolumeBinding' },
  start({ informers }, happened) {
    const nodes = informers.of(CSINode);
    const drivers = informers.of(CSIDriver);
    const capacities = informers.of(CSIStorageCapacity);
    let byLabel: ReturnType<typeof indexByLabel> | undefined;
    capacities.addHandler(anyChange(() => (byLabel = undefined)));

    // Retry waiting pods when these objects change, because a driver only reports its limits and free space
    // after it has started.
    for (const informer of [nodes, drivers, capacities])
      informer.addHandler(anyChange(() => happened('Volume')));
    return {
      objects: {
        csiNode: (name) => nodes.get(name),
        csiDriver: (name) => drivers.get(name),
        storageCapacities({ metadata: { labels = {} } }) {
          const index = (byLabel ??= indexByLabel(capacities.list()));
          return [[], ...Object.entries(labels)].flatMap((label) => index.get(label.join('=')) ?? []);
        },
      },
    };
  },
};

/**
 * Groups capacities by one label that their nodes must have, or under an empty key if there is none. Drivers
 * often report a capacity for each node, so checking all of them for each node would take quadratic time.
 */
function indexByLabel(capacities: readonly DeepReadonly<CSIStorageCapacity>[]) {
  return Map.groupBy(
    capacities,
    ({ nodeTopology }) => Object.entries(nodeTopology?.matchLabels ?? {})[0]?.join('=') ?? '',
  );
}
