/**
 * The API server's support for CSI volumes. When a kubelet mounts a volume, it may pass service account
 * tokens to the driver. The CSIDriver object lists the audiences of those tokens.
 *
 * The rest of this feature is in the `optional/csi/` folders of `scheduler`, `controller-manager` and
 * `kubelet`. The kinds are in `api/src/kinds/storage/`.
 */
import { CSIDriver, PersistentVolume, PersistentVolumeClaim, type Pod, type Volume } from '@kubelab/api';
import type { Lookup } from '../../objects/lookup.ts';
import type { OptionalPart } from '../part.ts';

/** The CSI drivers that have replaced built-in volume types. */
const MIGRATED = {
  awsElasticBlockStore: 'ebs.csi.aws.com',
  azureDisk: 'disk.csi.azure.com',
  azureFile: 'file.csi.azure.com',
  cinder: 'cinder.csi.openstack.org',
  gcePersistentDisk: 'pd.csi.storage.gke.io',
  portworxVolume: 'pxd.portworx.com',
  vsphereVolume: 'csi.vsphere.vmware.com',
};

export const csi: OptionalPart = {
  async needsToken(volume, pod, audience, lookup) {
    const driver = driverOf(volume) ?? (await driverOfClaim(volume, pod, lookup));
    if (driver === undefined) return false;
    const isNamed = ({ spec }: CSIDriver) =>
      (spec.tokenRequests ?? []).some((request) => (request.audience ?? '') === audience);
    if ((await lookup.fresh(CSIDriver, driver, isNamed)) !== undefined) return true;
    if (lookup.get(CSIDriver, driver) === undefined) throw missing('csidriver.storage.k8s.io', driver);
    return false;
  },
};

async function driverOfClaim(volume: Volume, { metadata }: Pod, lookup: Lookup): Promise<string | undefined> {
  const claimName =
    volume.persistentVolumeClaim?.claimName ??
    (volume.ephemeral === undefined ? undefined : `${metadata.name}-${volume.name}`);
  if (claimName === undefined) return undefined;
  const claim = await lookup.fresh(PersistentVolumeClaim, `${metadata.namespace}/${claimName}`);
  if (claim === undefined) throw missing('persistentvolumeclaim', claimName);
  const volumeName = claim.spec?.volumeName ?? '';
  const found = await lookup.fresh(PersistentVolume, volumeName);
  if (found === undefined) throw missing('persistentvolume', volumeName);
  return driverOf(found.spec ?? {});
}

function driverOf(source: { readonly csi?: { readonly driver: string } | undefined }): string | undefined {
  return source.csi?.driver ?? Object.entries(MIGRATED).find(([type]) => type in source)?.[1];
}

const missing = (kind: string, name: string): Error => new Error(`${kind} "${name}" not found`);
