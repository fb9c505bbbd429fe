import { chmodSync, constants, mkdirSync, writeFileSync } from 'node:fs';
import {
  chmod,
  chown,
  mkdir,
  open,
  readdir,
  readFile,
  realpath,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import type { Readable } from 'node:stream';
import { bytesOf, claimNameOf, podLimits } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import type { ContainerSpec, NodeObject, PodObject, VolumeSpec } from '../core/types.ts';
import { usedVolumes } from '../core/used-volumes.ts';
import { onceWithRetry } from '../loops.ts';
import type { DeviceMapping, Mount } from '../runtime/types.ts';
import { unmappedIdProblem } from '../user-namespace.ts';
import { writeAtomically } from './atomic-writer.ts';
import { type ClaimedVolumesOptions, setUpClaimedVolume } from './claimed-volumes.ts';
import { unservedSource } from './claims.ts';
import { contains, setUpHostPath } from './host-path.ts';
import { diskUsage } from './disk-usage.ts';
import { missingDriver } from './driver-volumes.ts';
import { unpackImage } from './image-volume.ts';
import { LocalDevices } from './local-devices.ts';
import { mountShare, NfsVolumes } from './nfs-volumes.ts';
import { ownersOf } from './ownership.ts';
import { type PayloadSources, volumePayload } from './payloads.ts';
import { cleanFolders } from './lab-volumes.ts';
import { mountMemory, unmount } from './pod-mounts.ts';
import { VolumeError } from './volume-error.ts';
import { diskFigures, type VolumeUsage } from './volume-usage.ts';

export interface VolumeManagerOptions extends Omit<ClaimedVolumesOptions, 'nfs' | 'localDevices'> {
  /** `--root-dir`: all files of a pod are below `pods/<uid>`. */
  readonly rootDir: string;
  readonly sources: PayloadSources;
  /**
   * Whether the node has its own mount namespace. If not, the kubelet mounts nothing, so secret, tmpfs and NFS volumes are plain folders.
   * The folder for secrets is then accessible only to its owner.
   */
  readonly hasOwnMounts?: boolean;
  /** If true, volume data from the API, such as ConfigMaps, is checked but not written to disk, and containers get no mounts. */
  readonly skipsFiles?: boolean;
  /** Opens the contents of an image volume as an archive stream. */
  openImage(pod: PodObject, volume: VolumeSpec): Promise<Readable>;
  /** If the runtime can mount images itself, pulls the volume's image and returns the runtime's name for that image. */
  imageToMount?(pod: PodObject, volume: VolumeSpec): Promise<string | undefined>;
}

/**
 * Maps each of a pod's volumes to its path on the node. For an image that the runtime mounts, the value is `IMAGE_MARK` followed by the
 * image name.
 */
export type VolumePaths = ReadonlyMap<string, string>;

const IMAGE_MARK = 'image:';

/**
 * Provides the volumes of pods as folders on the node. The setup is idempotent, and repeating it refreshes data that comes from the API.
 * Invariants
 *   VOL-2  a sub-path never resolves to a path outside its volume, even through symlinks
 */
export class VolumeManager {
  readonly #options: VolumeManagerOptions & ClaimedVolumesOptions;
  /** The volume paths of running pods, by pod uid. */
  readonly #paths = new Map<string, VolumePaths>();

  constructor(options: VolumeManagerOptions) {
    const nfs = new NfsVolumes(options.rootDir, options.hasOwnMounts === true ? mountShare : undefined);
    this.#options = { ...options, nfs, localDevices: new LocalDevices(options.rootDir) };
  }

  get skipsFiles(): boolean {
    return this.#options.skipsFiles === true;
  }

  async setUp(pod: PodObject): Promise<VolumePaths> {
    const entries = await Promise.all(
      usedVolumes(pod).map(async (volume) => {
        try {
          return [volume.name, await this.#setUpOne(pod, volume)] as const;
        } catch (error) {
          const isInvalid = (error as NodeJS.ErrnoException).code === 'EINVAL';
          const problem = isInvalid ? await unmappedIdProblem(pod) : undefined;
          const message = `MountVolume.SetUp failed for volume "${volume.name}" : ${problem ?? errorMessage(error)}`;
          throw new VolumeError(message, { cause: error });
        }
      }),
    );
    const paths = new Map(entries);
    this.#paths.set(pod.metadata.uid, paths);
    return paths;
  }

  async #setUpOne(pod: PodObject, volume: VolumeSpec): Promise<string> {
    const { guard, sources } = this.#options;
    const { groupId } = ownersOf(pod);
    if (volume.hostPath !== undefined) return setUpHostPath(volume.hostPath, guard);
    const claim = claimNameOf(pod, volume);
    if (claim !== undefined) return setUpClaimedVolume(this.#options, pod, volume, claim);
    if (volume.nfs !== undefined)
      return this.#options.nfs.setUp(pod.metadata.uid, volume.name, volume.nfs, []);
    if (volume.csi !== undefined)
      return (await this.#options.csi?.()?.setUp(pod, volume)) ?? missingDriver(volume.csi.driver);
    // If the node writes no volume files, skip the token volume, which would cost two API requests per pod.
    const hasToken = volume.projected?.sources?.some((source) => source.serviceAccountToken !== undefined);
    if (this.skipsFiles && hasToken === true) return this.#folderOf(pod, volume);
    const payload = await volumePayload(pod, volume, sources);
    if (payload !== undefined) {
      const folder = this.#folderOf(pod, volume);
      if (this.skipsFiles) return folder;
      await this.#prepareSecrets();
      writeAtomically(folder, payload, groupId);
      return folder;
    }
    const folder = this.#folderOf(pod, volume);
    if (volume.image !== undefined) {
      const known = this.#paths.get(pod.metadata.uid)?.get(volume.name);
      if (known?.startsWith(IMAGE_MARK) === true) return known;
      const name = await this.#options.imageToMount?.(pod, volume);
      if (name !== undefined) return IMAGE_MARK + name;
      await mkdir(join(folder, '..'), { recursive: true });
      await unpackImage(folder, () => this.#options.openImage(pod, volume));
      return folder;
    }
    if (volume.emptyDir === undefined) throw unservedSource(volume, volume.name);
    await mkdir(folder, { recursive: true });
    if (volume.emptyDir.medium === 'Memory' && this.#options.hasOwnMounts === true) {
      await mountMemory(folder, memorySize(pod, volume.emptyDir.sizeLimit));
    }
    if (groupId !== undefined) await chown(folder, 0, groupId);
    // Make the folder writable by any user in the pod. With an fsGroup, set the setgid bit so that new files inherit the group. A tmpfs
    // keeps its sticky bit.
    const sticky = volume.emptyDir.medium === 'Memory' ? 0o1000 : 0;
    await chmod(folder, sticky | (groupId === undefined ? 0o777 : 0o2777));
    return folder;
  }

  /** Removes the folders of deleted volumes of the lab's built-in storage classes. An annotation on the Node lists these folders. */
  async removeFolders(node: NodeObject): Promise<void> {
    const { client, labVolumes } = this.#options;
    if (labVolumes !== undefined) await cleanFolders(client, labVolumes, node);
  }

  /** Creates the single folder that holds the secrets and tokens of all pods. */
  readonly #prepareSecrets = onceWithRetry(async () => {
    if (this.#options.hasOwnMounts === true) await mountMemory(this.#secretFolder());
    else await mkdir(this.#secretFolder(), { recursive: true, mode: 0o700 });
  });

  #secretFolder(uid = ''): string {
    return join(this.#options.rootDir, 'secrets', uid);
  }

  #folderOf(pod: PodObject, volume: VolumeSpec): string {
    const { uid } = pod.metadata;
    const isSecret = volume.secret !== undefined || volume.projected !== undefined;
    const top = isSecret ? this.#secretFolder(uid) : this.podFolder(uid);
    return join(top, 'volumes', pluginOf(volume), volume.name);
  }

  podFolder(uid: string): string {
    return join(this.#options.rootDir, 'pods', uid);
  }

  /** Returns the mounts for a container's volumes. */
  async mounts(
    pod: PodObject,
    container: ContainerSpec,
    paths: VolumePaths,
    expandPath: (text: string) => string,
  ): Promise<Mount[]> {
    if (this.skipsFiles) return [];
    const mounts: Mount[] = [];
    for (const mount of container.volumeMounts ?? []) {
      const base = paths.get(mount.name);
      if (base === undefined)
        throw new VolumeError(`volumeMount "${mount.name}" does not match any volume of the pod`);
      const subPath = mount.subPathExpr === undefined ? mount.subPath : expandPath(mount.subPathExpr);
      if (base.startsWith(IMAGE_MARK)) {
        const image = { name: base.slice(IMAGE_MARK.length), subPath: subPath ?? '' };
        mounts.push({
          hostPath: '',
          image,
          containerPath: mount.mountPath,
          readOnly: true,
          propagation: 'private',
        });
        continue;
      }
      const hostPath = await subPathIn(base, subPath ?? '');
      const isOwn = contains(this.#options.rootDir, hostPath);
      const covers = isOwn ? [] : await this.#covers(hostPath, mount.mountPath);
      const propagation = PROPAGATION[mount.mountPropagation ?? 'None'] ?? 'private';
      mounts.push({
        hostPath,
        containerPath: mount.mountPath,
        readOnly: mount.readOnly === true || isAlwaysReadOnly(pod, mount.name),
        recursiveReadOnly: recursionOf(mount.recursiveReadOnly),
        // If the hostPath contains protected paths, use `rslave` so that unmounts on the node propagate into the container. Otherwise the
        // container would keep the container engine's own mounts busy, and the engine could not remove them.
        propagation: covers.length > 0 && propagation === 'private' ? 'rslave' : propagation,
      });
      mounts.push(...covers);
    }
    return mounts;
  }

  /** Returns the device mappings for a container's raw block volumes. */
  devices(pod: PodObject, container: ContainerSpec, paths: VolumePaths): DeviceMapping[] {
    return (container.volumeDevices ?? []).map(({ name, devicePath }) => {
      const hostPath = paths.get(name);
      if (hostPath === undefined)
        throw new VolumeError(`volumeDevice "${name}" does not match any volume of the pod`);
      return { hostPath, containerPath: devicePath, permissions: isAlwaysReadOnly(pod, name) ? 'r' : 'rwm' };
    });
  }

  /** HOSTPATH-1: returns empty, read-only mounts that hide the protected paths inside a hostPath volume. */
  async #covers(hostPath: string, mountPath: string): Promise<Mount[]> {
    const hidden = await this.#options.guard.hiddenBelow(hostPath);
    return Promise.all(
      hidden.map(async (path) => ({
        hostPath: await this.#emptyLike(path),
        containerPath: join(mountPath, relative(hostPath, path)),
        readOnly: true,
        propagation: 'private' as const,
      })),
    );
  }

  async #emptyLike(path: string): Promise<string> {
    const isFolder = (await stat(path)).isDirectory();
    const empty = join(this.#options.rootDir, 'empty', isFolder ? 'folder' : 'file');
    await mkdir(isFolder ? empty : dirname(empty), { recursive: true, mode: 0o755 });
    if (!isFolder) await writeFile(empty, '');
    return empty;
  }

  /** Creates an empty file for the container's termination message, and returns its mount. */
  terminationLog(pod: PodObject, container: ContainerSpec, attempt: number): Mount {
    const hostPath = this.#terminationLogPath(pod.metadata.uid, container.name, attempt);
    if (!this.skipsFiles) {
      mkdirSync(dirname(hostPath), { recursive: true });
      writeFileSync(hostPath, '');
      chmodSync(hostPath, 0o666); // the container may run as any user
    }
    return {
      hostPath,
      containerPath: container.terminationMessagePath ?? '/dev/termination-log',
      readOnly: false,
      propagation: 'private',
    };
  }

  /** Reads a container's termination message, truncated to 4 KiB as in upstream. */
  async terminationMessage(uid: string, container: string, attempt: number): Promise<string> {
    const text = await readFile(this.#terminationLogPath(uid, container, attempt)).catch(() => undefined);
    return text?.subarray(0, 4096).toString('utf8') ?? '';
  }

  #terminationLogPath(uid: string, container: string, attempt: number): string {
    return join(this.podFolder(uid), 'containers', container, String(attempt), 'termination-log');
  }

  /** Returns the usage of a pod's volumes, except for volumes that only contain API data. */
  async usage(pod: PodObject): Promise<VolumeUsage[]> {
    const { uid } = pod.metadata;
    const used = await this.emptyDirUsage(pod);
    const found = await Promise.all(
      (pod.spec.volumes ?? []).map(async (volume): Promise<VolumeUsage[]> => {
        const { name, csi, emptyDir, nfs } = volume;
        const claim = claimNameOf(pod, volume);
        const path = this.#paths.get(uid)?.get(name);
        if (path === undefined || [claim, csi, emptyDir, nfs].every((one) => one === undefined)) return [];
        const fromDriver = await this.#options
          .csi?.()
          ?.usage(uid, name)
          .catch(() => undefined);
        const figures = fromDriver ?? (await diskFigures(path));
        const usedBytes = used.get(name);
        return figures === undefined
          ? []
          : [{ name, claim, ...figures, ...(usedBytes === undefined ? {} : { usedBytes }) }];
      }),
    );
    return found.flat();
  }

  /** Returns the size of each disk-backed emptyDir, keyed by volume name. */
  async emptyDirUsage(pod: PodObject): Promise<Map<string, number>> {
    const volumes = usedVolumes(pod).filter(
      ({ emptyDir }) => emptyDir !== undefined && emptyDir.medium !== 'Memory',
    );
    return new Map(
      await Promise.all(
        volumes.map(async (volume) => [volume.name, await diskUsage(this.#folderOf(pod, volume))] as const),
      ),
    );
  }

  /** Returns the UIDs of all pods that have a folder on this node. */
  async podUids(): Promise<string[]> {
    const names = (folder: string) => readdir(folder).catch(() => []);
    const found = [
      ...(await names(join(this.#options.rootDir, 'pods'))),
      ...(await names(this.#secretFolder())),
      ...((await this.#options.csi?.()?.podUids()) ?? []),
    ];
    return [...new Set(found)];
  }

  /** Deletes all files of the pod. A hostPath is not touched, because only the pod's own folder is deleted. */
  async tearDown(uid: string): Promise<void> {
    this.#paths.delete(uid);
    await this.#options.devices?.close(uid);
    await this.#options.csi?.()?.tearDown(uid);
    await this.#options.nfs.tearDown(uid);
    await this.#options.localDevices.tearDown(uid);
    const folder = this.podFolder(uid);
    const memory = join(folder, 'volumes', MEMORY_PLUGIN);
    for (const name of await readdir(memory).catch(() => [])) {
      await unmount(join(memory, name));
    }
    await rm(this.#secretFolder(uid), { recursive: true, force: true });
    await rm(folder, { recursive: true, force: true });
  }
}

const MEMORY_PLUGIN = 'kubernetes.io~empty-dir-memory';
const PROPAGATION: Readonly<Record<string, Mount['propagation']>> = {
  None: 'private',
  HostToContainer: 'rslave',
  Bidirectional: 'rshared',
};

function pluginOf(volume: VolumeSpec): string {
  if (volume.configMap !== undefined) return 'kubernetes.io~configmap';
  if (volume.secret !== undefined) return 'kubernetes.io~secret';
  if (volume.downwardAPI !== undefined) return 'kubernetes.io~downward-api';
  if (volume.projected !== undefined) return 'kubernetes.io~projected';
  if (volume.image !== undefined) return 'kubernetes.io~image';
  return volume.emptyDir?.medium === 'Memory' ? MEMORY_PLUGIN : 'kubernetes.io~empty-dir';
}

function recursionOf(mode: string | undefined): Mount['recursiveReadOnly'] {
  return mode === 'Enabled' || mode === 'IfPossible' ? mode : undefined;
}

function isAlwaysReadOnly(pod: PodObject, name: string): boolean {
  const volume = pod.spec.volumes?.find((candidate) => candidate.name === name);
  if (volume === undefined) return false;
  const { csi, emptyDir, hostPath, ephemeral, nfs, persistentVolumeClaim: claim } = volume;
  if (claim !== undefined) return claim.readOnly === true;
  const source = csi ?? nfs;
  if (source !== undefined) return source.readOnly === true;
  return emptyDir === undefined && hostPath === undefined && ephemeral === undefined;
}

/** Returns the size of a memory-backed volume: the smaller of `sizeLimit` and the pod's memory limit, which the volume counts towards. */
function memorySize(pod: PodObject, sizeLimit: string | number | undefined): number | undefined {
  const limits = [bytesOf(sizeLimit ?? 0), podLimits(pod)['memory'] ?? 0].filter((bytes) => bytes > 0);
  return limits.length === 0 ? undefined : Math.min(...limits);
}

/** VOL-2 */
async function subPathIn(volume: string, subPath: string): Promise<string> {
  if (subPath === '') return volume;
  if (subPath.startsWith('/') || subPath.split('/').includes('..')) {
    throw new VolumeError(`subPath "${subPath}" must stay within its volume`);
  }
  const path = join(volume, subPath);
  const root = await realpath(volume);
  // Resolve symlinks in the longest existing prefix of the path first, so that no folder is created outside the volume.
  let existing = path;
  let real = await realpath(existing).catch(() => undefined);
  while (real === undefined) {
    existing = join(existing, '..');
    real = await realpath(existing).catch(() => undefined);
  }
  if (!contains(root, real)) throw new VolumeError(`subPath "${subPath}" must stay within its volume`);
  if (existing === path) return real;
  // New folders get the mode of the volume's root, regardless of the umask.
  const mode = (await stat(root)).mode & 0o7777;
  for (const name of relative(existing, path).split('/')) {
    real = join(real, name);
    await mkdir(real, { recursive: true });
    const folder = await open(real, constants.O_DIRECTORY | constants.O_NOFOLLOW);
    try {
      await folder.chmod(mode);
    } finally {
      await folder.close();
    }
  }
  return path;
}
