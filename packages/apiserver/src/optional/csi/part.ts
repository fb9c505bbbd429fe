/**
 * The API server's support for CSI volumes. When a kubelet mounts a volume, it may pass service account tokens to the driver. The CSIDriver
 * object lists the audiences of those tokens.
 *
 * The rest of this feature is in the `optional/csi/` folders of `scheduler`, `controller-manager` and `kubelet`. The kinds are in
 * `api/src/kinds/storage/`.
 */
import { CSIDriver, PersistentVolume, PersistentVolumeClaim, type Pod, type Volume } from '@kubelab/api';
import type { Lookup } from '../../registry/lookup.ts';
import type { OptionalPart } from '../part.ts';

export const csi: OptionalPart = {
  async needsToken(volume, pod, audience, lookup) {
    const driver = volume.csi?.driver ?? (await driverOfClaim(volume, pod, lookup));
    if (driver === undefined) return false;
    const isNamed = ({ spec }: CSIDriver) =>
      (spec.tokenRequests ?? []).some((request) => (request.audience ?? '') === audience);
    return (await lookup.fresh(CSIDriver, driver, isNamed)) !== undefined;
  },
};

async function driverOfClaim(volume: Volume, { metadata }: Pod, lookup: Lookup): Promise<string | undefined> {
  const claimName =
    volume.persistentVolumeClaim?.claimName ??
    (volume.ephemeral === undefined ? undefined : `${metadata.name}-${volume.name}`);
  if (claimName === undefined) return undefined;
  const claim = await lookup.fresh(PersistentVolumeClaim, `${metadata.namespace}/${claimName}`);
  const volumeName = claim?.spec?.volumeName;
  if (!volumeName) return undefined;
  return (await lookup.fresh(PersistentVolume, volumeName))?.spec?.csi?.driver;
}
