import { claimNameOf, nodeSelectorMatcher, type PersistentVolume, storageCapacity } from '@kubelab/api';
import type { Logger } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { KubeletContext } from '../context.ts';
import { type NodeObject, type PodObject, podContainers, type VolumeSpec } from '../core/types.ts';
import type { BlockDevices } from './block-devices.ts';
import { type BoundClaim, boundClaim, unservedSource, unusableClaim } from './claims.ts';
import { type DriverVolumes, missingDriver } from './driver-volumes.ts';
import { growVolume } from './grow-volume.ts';
import type { HostData } from './host-data.ts';
import { type HostPathGuard, setUpHostPath } from './host-path.ts';
import type { LabVolumes } from './lab-volumes.ts';
import { expandFileSystem, LocalDevices } from './local-devices.ts';
import { updateLoopSize } from './loop-devices.ts';
import type { NfsVolumes } from './nfs-volumes.ts';
import { takeOwnership } from './ownership.ts';
import type { PreparedVolume } from './pod-volumes.ts';
import { MountError } from './volume-error.ts';
import { pluginName } from './volume-metrics.ts';
import type { VolumeViews } from './volume-views.ts';

export interface ClaimedVolumesOptions extends Pick<KubeletContext, 'client' | 'event'> {
  /** Returns this node, or undefined if it is not registered. */
  readonly node?: () => NodeObject | undefined;
  readonly log?: Logger;
  readonly guard: HostPathGuard;
  readonly nfs: NfsVolumes;
  readonly localDevices: LocalDevices;
  /** Absent if the node has no mount namespace of its own. */
  readonly views?: VolumeViews | undefined;
  /** The folders for claims of the lab's built-in storage classes. */
  readonly labVolumes?: LabVolumes | undefined;
  /** Volumes of CSI drivers. */
  readonly csi?: () => DriverVolumes | undefined;
  /** Absent if containers get no block devices, as on a hollow node. */
  readonly devices?: BlockDevices | undefined;
  /**
   * A hollow node has no file system of its own. It uses the folder that this returns instead of a host path.
   */
  readonly replaceHostPath?: ((uid: string, volume: string) => Promise<string>) | undefined;
}

interface ClaimUse {
  readonly wasMounted: boolean;
  /** Absent if the volume is only refreshed. */
  readonly hostData: HostData | undefined;
}

const GROUP_ANNOTATION = 'pv.beta.kubernetes.io/gid';

/**
 * Sets up a volume that a pod uses through a PersistentVolumeClaim. Returns its path on the node: a folder,
 * or a device.
 */
export async function setUpClaimedVolume(
  options: ClaimedVolumesOptions,
  pod: PodObject,
  wanted: VolumeSpec,
  { claimName, wasMounted, hostData }: ClaimUse & { readonly claimName: string },
): Promise<PreparedVolume> {
  const bound = await boundClaim(options.client, pod, wanted, claimName);
  if (!wasMounted) checkAffinity(bound.volume, options.node?.());
  const group = bound.volume.metadata.annotations?.[GROUP_ANNOTATION]?.match(/^\d+$/)?.[0];
  return {
    ...(await setUpSource(options, pod, wanted, { bound, wasMounted, hostData })),
    group,
    plugin: pluginName(bound.volume.spec),
  };
}

/** The scheduler checks this too, but a pod with `nodeName` bypasses it. */
function checkAffinity({ metadata, spec }: PersistentVolume, node: NodeObject | undefined): void {
  const required = spec.nodeAffinity?.required;
  if (required === undefined || node === undefined || nodeSelectorMatcher(required)(node)) return;
  throw new MountError(
    `MountVolume.NodeAffinity check failed for volume "${metadata.name}" : no matching NodeSelectorTerms`,
  );
}

async function setUpSource(
  options: ClaimedVolumesOptions,
  pod: PodObject,
  wanted: VolumeSpec,
  { bound, wasMounted, hostData }: ClaimUse & { readonly bound: BoundClaim },
): Promise<PreparedVolume> {
  const { labVolumes, devices, views } = options;
  const [uid, volumeName] = [pod.metadata.uid, bound.volume.metadata.name];
  const { csi, local, hostPath, nfs, mountOptions = [] } = bound.volume.spec;
  const isBlock = bound.volume.spec.volumeMode === 'Block';
  checkUse(pod, wanted.name, isBlock);
  // A pod's volumes for one claim share a mount. Each container's own mount enforces its volume's mode.
  const isReadOnly = (pod.spec.volumes ?? [])
    .filter((volume) => claimNameOf(pod, volume) === claimNameOf(pod, wanted))
    .every((volume) => volume.persistentVolumeClaim?.readOnly === true);
  const { fsGroup, fsGroupChangePolicy } = pod.spec.securityContext ?? {};
  const groupId = wasMounted || isReadOnly ? undefined : fsGroup; // VOL-4
  const asDevice = (path: string) =>
    isBlock && devices !== undefined ? devices.open(uid, wanted.name, path) : path;
  // The mount options of a folder are those of its view. A hollow node mounts nothing.
  const hasOptions = mountOptions.length > 0 && options.replaceHostPath === undefined;
  const withOptions = (view: string | undefined): PreparedVolume => {
    if (view !== undefined) return { path: view, isReadOnly: /(^|,)ro(,|$)/.test(mountOptions.join()) };
    throw new MountError(
      `MountVolume.SetUp failed for volume "${volumeName}" : cannot apply mountOptions to a folder that contains mounts or protected paths`,
    );
  };

  if (csi !== undefined) {
    const deviceBytes = isBlock && devices !== undefined ? storageCapacity(bound.volume) : undefined;
    const own = await labVolumes?.setUp(csi, { groupId, deviceBytes, claim: bound.claim.metadata });
    if (own !== undefined && !isBlock) {
      const view = await views?.showLabVolume(uid, volumeName, own, mountOptions);
      if (hasOptions) return withOptions(view);
    }
    const path =
      own ?? (await options.csi?.()?.setUp(pod, wanted, bound, wasMounted)) ?? missingDriver(csi.driver);
    return { path: await asDevice(path), needsRefresh: own === undefined || deviceBytes !== undefined };
  }
  if (nfs !== undefined) {
    const share = { ...nfs, readOnly: nfs.readOnly === true || isReadOnly };
    return { path: await options.nfs.setUp(uid, volumeName, share, mountOptions) };
  }
  if (local === undefined && hostPath === undefined) throw unservedSource(bound.volume.spec, volumeName);
  if (options.replaceHostPath !== undefined) return { path: await options.replaceHostPath(uid, wanted.name) };
  const isMountable = !isBlock && local !== undefined && (await LocalDevices.isDevice(local.path));
  const nodePath = await (isMountable
    ? options.guard.resolve(local.path)
    : pathOf(bound.volume, options.guard));
  // This may replace the files with a copy. An older view or loop device would keep using the originals.
  if (local !== undefined) await hostData?.use(pod, wanted.name, nodePath);
  const path = isMountable
    ? await options.localDevices.setUp(uid, volumeName, {
        path: nodePath,
        fsType: local.fsType,
        isReadOnly,
        mountOptions,
      })
    : nodePath;
  const isFolder = local !== undefined && !isBlock && !isMountable;
  const view = isFolder ? await views?.showLocalVolume(uid, volumeName, path, mountOptions) : undefined;
  // Apply the pod's fsGroup to local volumes only. The ownership of a hostPath volume is never changed.
  if (groupId !== undefined && local !== undefined && !isBlock)
    await takeOwnership(path, groupId, fsGroupChangePolicy, options.log);
  const type = local === undefined ? (hostPath?.type ?? '') : 'Directory';
  const prepared = await asDevice(path);
  const canGrow = local !== undefined && !isReadOnly;
  if (canGrow)
    await growVolume(options, pod, bound, async () => {
      // For a folder, only the claim's size changes.
      if (isMountable) await expandFileSystem(prepared);
      if (isBlock) await updateLoopSize(prepared);
      return true;
    });
  if (isFolder && hasOptions) return { ...withOptions(view), nodePath, needsRefresh: canGrow };
  return { path: prepared, nodePath, hostPathType: isMountable ? undefined : type, needsRefresh: canGrow };
}

/**
 * Returns the path on the node of a local or hostPath volume. A missing hostPath may be created, but a local
 * volume's path must already exist.
 */
function pathOf({ metadata, spec }: PersistentVolume, guard: HostPathGuard): Promise<string> {
  const { local, hostPath, volumeMode } = spec;
  if (local === undefined) return setUpHostPath(hostPath ?? { path: '' }, guard);
  if (volumeMode === 'Block') return guard.resolve(local.path);
  if (!pathExists(local.path))
    throw new MountError(
      `MountVolume.NewMounter initialization failed for volume "${metadata.name}" : path "${local.path}" does not exist`,
    );
  return setUpHostPath({ path: local.path, type: 'Directory' }, guard);
}

/**
 * Throws unless containers reference a block volume only in `volumeDevices`, and a file system volume only in
 * `volumeMounts`.
 */
function checkUse(pod: PodObject, volume: string, isBlock: boolean): void {
  const containers = podContainers(pod).map(({ spec }) => spec);
  const isNamed = (list: readonly { readonly name: string }[] | undefined) =>
    list?.some(({ name }) => name === volume) === true;
  if (isBlock && containers.some(({ volumeMounts }) => isNamed(volumeMounts)))
    throw unusableClaim(volume, `volume ${volume} has volumeMode Block, but is specified in volumeMounts`);
  if (!isBlock && containers.some(({ volumeDevices }) => isNamed(volumeDevices)))
    throw unusableClaim(
      volume,
      `volume ${volume} has volumeMode Filesystem, but is specified in volumeDevices`,
    );
}
