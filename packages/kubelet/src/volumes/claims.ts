import { ignoring, isControlledBy, PersistentVolume, PersistentVolumeClaim } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { PodObject, VolumeSpec } from '../core/types.ts';
import { MountError, VolumeError } from './volume-error.ts';

/** A claim and the volume that it is bound to. */
export interface BoundClaim {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
}

export async function boundClaim(
  client: KubeClient,
  pod: PodObject,
  wanted: VolumeSpec,
  name: string,
): Promise<BoundClaim> {
  const { namespace } = pod.metadata;
  const label = `PVC ${namespace}/${name}`;
  const failed = (problem: string) => unusableClaim(wanted.name, `error processing ${label}: ${problem}`);
  const claim = await client.get(PersistentVolumeClaim, { namespace, name }).catch(ignoring('NotFound'));
  if (claim === undefined)
    throw failed(`failed to fetch PVC from API server: persistentvolumeclaims "${name}" not found`);
  const volumeName = claim.spec?.volumeName;
  if (volumeName === undefined || claim.status?.phase !== 'Bound') throw failed('PVC is not bound');
  if (wanted.ephemeral !== undefined && !isControlledBy(claim, pod))
    throw unusableClaim(
      wanted.name,
      `${label} was not created for pod ${namespace}/${pod.metadata.name} (pod is not owner)`,
    );
  const volume = await client.get(PersistentVolume, { name: volumeName }).catch(ignoring('NotFound'));
  if (volume === undefined) throw failed(`persistentvolumes "${volumeName}" not found`);
  return { claim, volume };
}

export function unusableClaim(volume: string, problem: string): MountError {
  const lists = `unmounted volumes=[${volume}], unattached volumes=[], failed to process volumes=[${volume}]`;
  return new MountError(`Unable to attach or mount volumes: ${lists}: ${problem}`);
}

/** Maps upstream's former in-tree volume plugins to the CSI drivers that replace them. */
const REPLACED: Readonly<Record<string, string>> = {
  awsElasticBlockStore: 'ebs.csi.aws.com',
  azureDisk: 'disk.csi.azure.com',
  azureFile: 'file.csi.azure.com',
  cephfs: 'cephfs.csi.ceph.com',
  cinder: 'cinder.csi.openstack.org',
  gcePersistentDisk: 'pd.csi.storage.gke.io',
  glusterfs: 'org.gluster.glusterfs',
  portworxVolume: 'pxd.portworx.com',
  rbd: 'rbd.csi.ceph.com',
  vsphereVolume: 'csi.vsphere.vmware.com',
};
const UNSERVED = [
  'fc',
  'flexVolume',
  'flocker',
  'gitRepo',
  'iscsi',
  'photonPersistentDisk',
  'quobyte',
  'scaleIO',
  'storageos',
];

/** Returns an error that explains why this node cannot mount the volume source, and what to use instead. */
export function unservedSource(source: object, name: string): VolumeError {
  const kind = Object.keys(source).find((key) => key in REPLACED || UNSERVED.includes(key));
  if (kind === undefined) return new VolumeError('no volume plugin matched');
  const driver = REPLACED[kind];
  return new VolumeError(
    driver === undefined
      ? `volume "${name}" is of the kind ${kind}, which this node cannot mount: use a CSI driver for it`
      : `volume "${name}" is of the kind ${kind}, which needs the CSI driver ${driver}: use a csi volume instead`,
  );
}
