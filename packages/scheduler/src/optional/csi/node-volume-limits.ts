import { claimNamesOf, storageClassOf } from '@kubelab/api';
import type { ClusterObjects, FilterPlugin } from '../../core/framework.ts';
import type { AnyPod } from '../../core/pod-info.ts';

/**
 * Enforces the per-driver volume attach limits in the node's CSINode object, and requires the drivers that
 * ask for that.
 */
export const nodeVolumeLimits: FilterPlugin = {
  name: 'NodeVolumeLimits',
  wakesOn: ['NodeAdd', 'AssignedPodDelete', 'Volume'],
  hints: { assignedPod: (_, { before }) => before !== undefined && claimNamesOf(before.pod).length > 0 },
  isPreparedOnce: true,
  filter({ pod }, { objects }) {
    const wanted = volumesOf(pod, objects);
    if (wanted.size === 0) return undefined;
    const required = [...wanted.values()].filter(
      (name) => objects.csiDriver(name)?.spec.preventPodSchedulingIfMissing === true,
    );
    return (node) => {
      const installed = objects.csiNode(node.name)?.spec.drivers ?? [];
      const missing = required.find((driver) => !installed.some(({ name }) => name === driver));
      if (missing !== undefined) return { reasons: [`${missing} CSI driver is not installed on the node`] };

      const limits = installed.flatMap(({ name, allocatable }) =>
        allocatable?.count === undefined ? [] : [{ name, count: allocatable.count }],
      );
      if (limits.length === 0) return undefined;
      const attached = new Map(wanted);
      for (const other of node.pods())
        for (const [handle, driver] of volumesOf(other.pod, objects)) attached.set(handle, driver);
      const drivers = [...attached.values()];
      const isOver = limits.some(
        ({ name, count }) => drivers.filter((driver) => driver === name).length > count,
      );
      return isOver ? { reasons: ['node(s) exceed max volume count'] } : undefined;
    };
  },
};

/**
 * Returns the driver of each of the pod's volumes. For an unbound claim, it uses the provisioner of the
 * claim's StorageClass.
 */
function volumesOf(pod: AnyPod, objects: ClusterObjects): Map<string, string> {
  const volumes = new Map<string, string>();
  const { namespace = '' } = pod.metadata;
  for (const name of claimNamesOf(pod)) {
    const claim = objects.volumeClaim(namespace, name);
    const csi = objects.volume(claim?.spec?.volumeName ?? '')?.spec?.csi;
    const driver = csi?.driver ?? objects.storageClass(claim ? storageClassOf(claim) : '')?.provisioner;
    if (driver !== undefined) volumes.set(csi?.volumeHandle ?? `${namespace}/${name}`, driver);
  }
  return volumes;
}
