import { mkdirSync } from 'node:fs';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { claimNameOf, isMemoryEmptyDir, isPodTerminal } from '@kubelab/api';
import { type Clock, errorMessage, type Metrics } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import type { DeviceMapping, Mount } from '../core/runtime.ts';
import type { ContainerSpec, NodeObject, PodObject, VolumeSpec } from '../core/types.ts';
import { containersUsing, usedVolumes } from '../core/used-volumes.ts';
import { namesIn } from '../files.ts';
import { diskUsage } from '../machine/disk-usage.ts';
import { unmappedIdProblem } from '../machine/user-namespace.ts';
import { hasPayload, type Payload, writeAtomically } from './atomic-writer.ts';
import { type ClaimedVolumesOptions, setUpClaimedVolume } from './claimed-volumes.ts';
import { unservedSource } from './claims.ts';
import { missingDriver } from './driver-volumes.ts';
import type { HostData } from './host-data.ts';
import { contains, setUpHostPath } from './host-path.ts';
import { unpackImage } from './image-volume.ts';
import { cleanFolders } from './lab-volumes.ts';
import { LocalDevices } from './local-devices.ts';
import { memorySize, type VolumeResize, volumeResize } from './memory-volumes.ts';
import { mountShare, NfsVolumes } from './nfs-volumes.ts';
import { ownersOf, setFolderMode } from './ownership.ts';
import type { PathWarner } from './path-warnings.ts';
import { type PayloadSources, volumePayload } from './payloads.ts';
import { mountMemory, unmount } from './pod-mounts.ts';
import { PodVolumes, type PreparedVolume } from './pod-volumes.ts';
import { createMountPoints, subPathIn } from './sub-path.ts';
import { createTerminationLog, readTerminationLog } from './termination-log.ts';
import { MountError, VolumeError } from './volume-error.ts';
import { collectVolumes, pluginName, timeMount } from './volume-metrics.ts';
import { diskFigures, type VolumeUsage } from './volume-usage.ts';
import { VolumeViews } from './volume-views.ts';

export interface VolumeManagerOptions extends Omit<ClaimedVolumesOptions, 'nfs' | 'localDevices' | 'views'> {
  /** `--root-dir`: all files of a pod are below `pods/<uid>`. */
  readonly rootDir: string;
  readonly clock: Clock;
  readonly metrics?: Metrics;
  readonly sources: PayloadSources;
  /** Discards cached ConfigMaps and Secrets. */
  forgetObjects(): void;
  /**
   * Whether the node has its own mount namespace. If not, the kubelet mounts nothing, so secret, tmpfs and
   * NFS volumes are plain folders.
   */
  readonly hasOwnMounts?: boolean;
  /**
   * If true, volume data from the API, such as ConfigMaps, is checked but not written to disk, and containers
   * get no mounts.
   */
  readonly skipsFiles?: boolean;
  /** Absent on a hollow node, whose pods write no data. */
  readonly hostData?: HostData | undefined;
  /** Set if the runtime does not read the node's CNI folders. */
  readonly warnIfIgnored?: PathWarner | undefined;
  readonly warnIfEmpty?: PathWarner | undefined;
  /** Creates the node's log files, if the pod mounts them. */
  provideLogs?(pod: PodObject): Promise<void>;
  /** Opens the contents of an image volume as an archive stream. */
  openImage(pod: PodObject, volume: VolumeSpec): Promise<Readable>;
  /**
   * If the runtime can mount images itself, pulls the volume's image and returns the runtime's name for that
   * image.
   */
  imageToMount?(pod: PodObject, volume: VolumeSpec): Promise<string | undefined>;
}

/**
 * Maps each of a pod's volumes to its path on the node. For an image that the runtime mounts, the value is
 * `IMAGE_MARK` followed by the image name.
 */
export type VolumePaths = ReadonlyMap<string, string>;

const IMAGE_MARK = 'image:';
/** How long a container's start waits for a refresh, which can hang if the API server is unreachable. */
const REFRESH_WAIT_MS = 1_000;

/**
 * Provides the volumes of pods as folders on the node. `setUp` prepares each volume once, and `refresh` keeps
 * data from the API up to date.
 * Invariants
 *   VOL-2  a sub-path never resolves to a path outside its volume, even through symlinks
 *   VOL-4  the owner and mode that a container gives a volume survive restarts of containers and the kubelet
 */
export class VolumeManager {
  readonly #options: VolumeManagerOptions & ClaimedVolumesOptions;
  readonly #pods = new Map<string, PodVolumes>();

  constructor(options: VolumeManagerOptions) {
    const nfs = new NfsVolumes(options.rootDir, options.hasOwnMounts === true ? mountShare : undefined);
    const views = options.hasOwnMounts === true ? new VolumeViews(options.rootDir, options.guard) : undefined;
    this.#options = { ...options, nfs, views, localDevices: new LocalDevices(options.rootDir) };
    options.metrics?.onScrape((scrape) => collectVolumes(scrape, this.#pods.values()));
  }

  get skipsFiles(): boolean {
    return this.#options.skipsFiles === true;
  }

  /** Prepares the volumes that are not prepared yet, and returns the paths of all of them. */
  async setUp(pod: PodObject): Promise<VolumePaths> {
    const state = this.#stateOf(pod.metadata.uid);
    const entries = usedVolumes(pod).map(async (volume) => {
      const { path } = await state.once(volume.name, async () => {
        if (volume.hostPath !== undefined) await this.#options.provideLogs?.(pod);
        const prepared = await this.#prepareFirst(pod, volume);
        for (const warn of [this.#options.warnIfIgnored, this.#options.warnIfEmpty])
          if (prepared.nodePath !== undefined) await warn?.(pod, volume, prepared.nodePath);
        return prepared;
      });
      return [volume.name, path] as const;
    });
    return new Map(await Promise.all(entries));
  }

  /** Updates the prepared volumes that depend on API data. A volume that fails keeps its old content. */
  async refresh(pod: PodObject): Promise<void> {
    const { uid, labels, annotations } = pod.metadata;
    // After a restart of the kubelet, a running pod has volumes that this process has not seen yet.
    if (!this.#pods.has(uid) && (this.skipsFiles || !pathExists(this.podFolder(uid)))) return;
    const state = this.#stateOf(uid);
    if (state.isReleased || isPodTerminal(pod)) return;
    // Users annotate a pod to make it see a ConfigMap that they have just changed.
    const metadata = JSON.stringify([labels, annotations]);
    if (!this.skipsFiles && (state.metadata ?? metadata) !== metadata) this.#options.forgetObjects();
    state.metadata = metadata;
    const updates = usedVolumes(pod).map(async (volume) => {
      const known = state.prepared.get(volume.name);
      if (known?.needsRefresh === true) await this.#prepare(pod, volume);
      else if (known === undefined && volume.image === undefined && this.#wasMounted(pod, volume))
        await state.once(volume.name, () => this.#prepareFirst(pod, volume));
    });
    state.refreshing = Promise.allSettled(updates);
    await state.refreshing;
    state.refreshing = undefined;
    await Promise.all(updates);
  }

  /** Returns the changes that bring the pod's mounted memory-backed volumes to their current sizes. */
  async resizes(pod: PodObject): Promise<VolumeResize[]> {
    const volumes = this.#options.hasOwnMounts === true ? usedVolumes(pod).filter(isMemoryEmptyDir) : [];
    const resizes = volumes.map((volume) => {
      const bytes = memorySize(this.#options.sources.fields(pod), volume.emptyDir?.sizeLimit);
      return volumeResize(this.#folderOf(pod, volume), bytes);
    });
    return (await Promise.all(resizes)).flatMap((resize) => resize ?? []);
  }

  #stateOf(uid: string): PodVolumes {
    return this.#pods.getOrInsertComputed(uid, () => new PodVolumes());
  }

  /** VOL-4: whether a container has had the volume. Its termination log's folder records that on disk. */
  #wasMounted(pod: PodObject, volume: VolumeSpec): boolean {
    return containersUsing(pod, volume.name).some(({ name }) =>
      pathExists(this.#containerFolder(pod.metadata.uid, name)),
    );
  }

  async #prepareFirst(pod: PodObject, volume: VolumeSpec): Promise<PreparedVolume> {
    const outlivesPod = (claimNameOf(pod, volume) ?? volume.hostPath) !== undefined;
    const hostData = outlivesPod ? this.#options.hostData : undefined;
    const explain = (error: unknown) => {
      throw new VolumeError(`MountVolume.SetUp failed for volume "${volume.name}" : ${errorMessage(error)}`);
    };

    const prepared = await this.#prepare(pod, volume, hostData);
    await hostData?.use(pod, volume.name, prepared.nodePath).catch(explain);
    return prepared;
  }

  async #prepare(pod: PodObject, volume: VolumeSpec, hostData?: HostData): Promise<PreparedVolume> {
    const { mounting, plugins } = this.#stateOf(pod.metadata.uid);
    const known = plugins.getOrInsertComputed(volume.name, () => pluginName(volume));
    const ended = timeMount(this.#options.metrics, this.#options.clock);
    const setUpOne = () => this.#setUpOne(pod, volume, hostData);
    const setUp = hostData?.mountKept().then(setUpOne) ?? setUpOne();
    if ((claimNameOf(pod, volume) ?? volume.csi ?? volume.nfs ?? volume.emptyDir) !== undefined)
      mounting.add(setUp);
    try {
      const prepared = await setUp;
      const { plugin = known } = prepared;
      plugins.set(volume.name, plugin);
      ended(plugin, 'success');
      return prepared;
    } catch (error) {
      ended(known, 'fail-unknown');
      if (error instanceof MountError) throw error;
      const isInvalid = (error as NodeJS.ErrnoException).code === 'EINVAL';
      const problem = isInvalid ? await unmappedIdProblem(pod) : undefined;
      const message = `MountVolume.SetUp failed for volume "${volume.name}" : ${problem ?? errorMessage(error)}`;
      throw new VolumeError(message, { cause: error });
    } finally {
      mounting.delete(setUp);
    }
  }

  async #setUpOne(pod: PodObject, volume: VolumeSpec, hostData?: HostData): Promise<PreparedVolume> {
    const { csi, guard, nfs, replaceHostPath } = this.#options;
    if (volume.hostPath !== undefined && replaceHostPath !== undefined)
      return { path: await replaceHostPath(pod.metadata.uid, volume.name) };
    if (volume.hostPath !== undefined && guard.isReplaced(volume.hostPath.path)) {
      const path = this.#folderOf(pod, volume);
      await mkdir(path, { recursive: true });
      return { path };
    }
    if (volume.hostPath !== undefined) {
      const path = await setUpHostPath(volume.hostPath, guard);
      return { path, nodePath: path, hostPathType: volume.hostPath.type ?? '' };
    }
    const claimName = claimNameOf(pod, volume);
    if (claimName !== undefined) {
      const wasMounted = this.#wasMounted(pod, volume);
      return setUpClaimedVolume(this.#options, pod, volume, { claimName, wasMounted, hostData });
    }
    if (volume.nfs !== undefined)
      return { path: await nfs.setUp(pod.metadata.uid, volume.name, volume.nfs, []) };
    if (volume.csi !== undefined) {
      const path = (await csi?.()?.setUp(pod, volume)) ?? missingDriver(volume.csi.driver);
      return { path, needsRefresh: true };
    }
    const path = this.#folderOf(pod, volume);
    if (volume.emptyDir !== undefined) await this.#setUpEmptyDir(pod, volume, path);
    else if (volume.image !== undefined) {
      const name = await this.#options.imageToMount?.(pod, volume);
      if (name !== undefined) return { path: IMAGE_MARK + name };
      await unpackImage(path, () => this.#options.openImage(pod, volume));
    } else {
      await this.#writeFiles(pod, volume, path);
      return { path, needsRefresh: !this.skipsFiles, hasApiFiles: true };
    }
    return { path };
  }

  async #setUpEmptyDir(pod: PodObject, volume: VolumeSpec, folder: string): Promise<void> {
    const { medium = '', sizeLimit } = volume.emptyDir ?? {};
    if (!/^(|Memory|HugePages(-.*)?)$/.test(medium))
      throw new VolumeError(`unknown storage medium "${medium}"`);
    let isNew = (await mkdir(folder, { recursive: true })) !== undefined;
    // A tmpfs is lost when the node restarts, so it is then prepared again.
    if (isInMemory(volume) && this.#options.hasOwnMounts === true)
      isNew = await mountMemory(folder, memorySize(this.#options.sources.fields(pod), sizeLimit));
    // An fsGroup gives the owner and the group full access, whatever the volume's mode.
    const { groupId } = ownersOf(pod);
    const mode = modeOf(volume) | (groupId === undefined ? 0 : 0o770);
    if (isNew || !this.#wasMounted(pod, volume)) setFolderMode(folder, mode, groupId);
  }

  /** Writes the files of a configMap, secret, downwardAPI or projected volume, if they have changed. */
  async #writeFiles(pod: PodObject, volume: VolumeSpec, folder: string): Promise<void> {
    // If the node writes no volume files, skip the token volume, which would cost two API requests per pod.
    const hasToken = volume.projected?.sources?.some((source) => source.serviceAccountToken !== undefined);
    if (this.skipsFiles && hasToken === true) return;
    const state = this.#stateOf(pod.metadata.uid);
    const isFirst = !state.prepared.has(volume.name);
    let payload: Payload | undefined;
    try {
      payload = await volumePayload(pod, volume, this.#options.sources);
    } catch (error) {
      // Files from before the kubelet's restart are good enough. The next refresh reports the error.
      if (isFirst && hasPayload(folder)) return;
      throw error;
    }
    if (payload === undefined) throw unservedSource(volume, volume.name);
    if (this.skipsFiles) return;
    if (state.isReleased) return;

    const { groupId } = ownersOf(pod);
    if (isFirst && !hasPayload(folder)) {
      // The volume is world-writable, so its parent keeps the host's other users out.
      mkdirSync(join(folder, '../..'), { recursive: true });
      mkdirSync(folder, { recursive: true, mode: 0o750 });
      if (isInMemory(volume) && this.#options.hasOwnMounts === true) {
        const mounted = mountMemory(folder);
        state.mounting.add(mounted);
        await mounted.finally(() => state.mounting.delete(mounted));
        if (state.isReleased) return;
      }
      setFolderMode(folder, modeOf(volume), groupId);
    }
    writeAtomically(folder, payload, groupId);
  }

  /**
   * Removes the folders of deleted volumes of the lab's built-in storage classes. An annotation on the Node
   * lists these folders.
   */
  async removeFolders(node: NodeObject): Promise<void> {
    const { client, labVolumes } = this.#options;
    if (labVolumes !== undefined) await cleanFolders(client, labVolumes, node);
  }

  #folderOf(pod: PodObject, volume: VolumeSpec): string {
    return join(this.podFolder(pod.metadata.uid), 'volumes', pluginOf(volume), volume.name);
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
    // A refresh replaces the files that sub-paths resolve to, and the container should start with the new
    // ones.
    const { prepared, refreshing } = this.#pods.get(pod.metadata.uid) ?? {};
    if (refreshing !== undefined)
      await Promise.race([refreshing, this.#options.clock.sleep(REFRESH_WAIT_MS)]);
    const mounts: Mount[] = [];
    const withApiFiles = new Set<string>();
    for (const mount of container.volumeMounts ?? []) {
      const base = paths.get(mount.name);
      if (base === undefined)
        throw new VolumeError(`volumeMount "${mount.name}" does not match any volume of the pod`);
      const subPath = mount.subPathExpr ? expandPath(mount.subPathExpr) : mount.subPath;
      const containerPath = resolve('/', mount.mountPath);
      if (base.startsWith(IMAGE_MARK)) {
        const image = { name: base.slice(IMAGE_MARK.length), subPath: subPath ?? '' };
        mounts.push({ hostPath: '', image, containerPath, readOnly: true, propagation: 'private' });
        continue;
      }
      const { hasApiFiles, hostPathType: type, isReadOnly } = prepared?.get(mount.name) ?? {};
      if (hasApiFiles === true) withApiFiles.add(base);
      // HOSTPATH-1: a host path may have been deleted or replaced since the volume was prepared.
      const root = type === undefined ? base : await setUpHostPath({ path: base, type }, this.#options.guard);
      const hostPath = await subPathIn(root, subPath ?? '');
      const isOwn = contains(this.#options.rootDir, hostPath);
      const covers = isOwn ? [] : await this.#covers(hostPath, containerPath);
      const hasRuntimeMounts = covers.length > 0 || this.#options.guard.reachesRuntime(hostPath);
      const propagation = PROPAGATION[mount.mountPropagation ?? 'None'] ?? 'private';
      mounts.push({
        hostPath,
        containerPath,
        readOnly: mount.readOnly === true || isReadOnly === true || isAlwaysReadOnly(pod, mount.name),
        recursiveReadOnly: recursionOf(mount.recursiveReadOnly),
        // With `rslave`, unmounts on the node propagate into the container. Otherwise the container would
        // keep the runtime's own mounts busy.
        propagation: hasRuntimeMounts && propagation === 'private' ? 'rslave' : propagation,
      });
      mounts.push(...covers);
    }
    for (const mount of mounts) if (withApiFiles.has(mount.hostPath)) createMountPoints(mount, mounts);
    return mounts;
  }

  /** Returns the supplemental groups that the pod's PersistentVolumes give its containers. */
  groups(pod: PodObject): string[] {
    const volumes = this.#pods.get(pod.metadata.uid)?.prepared.values() ?? [];
    return [...volumes].flatMap(({ group }) => group ?? []);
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
    if (!this.skipsFiles) createTerminationLog(hostPath);
    return {
      hostPath,
      containerPath: resolve('/', container.terminationMessagePath || '/dev/termination-log'),
      readOnly: false,
      propagation: 'private',
    };
  }

  terminationMessage(uid: string, container: string, attempt: number): Promise<string> {
    return readTerminationLog(this.#terminationLogPath(uid, container, attempt));
  }

  async removeTerminationLog(uid: string, container: string, attempt: number): Promise<void> {
    if (!this.skipsFiles) await removeTree(dirname(this.#terminationLogPath(uid, container, attempt)));
  }

  #terminationLogPath(uid: string, container: string, attempt: number): string {
    return join(this.#containerFolder(uid, container), String(attempt), 'termination-log');
  }

  #containerFolder(uid: string, container: string): string {
    return join(this.podFolder(uid), 'containers', container);
  }

  /** Returns the usage of a pod's volumes, except for volumes that only contain API data. */
  async usage(pod: PodObject): Promise<VolumeUsage[]> {
    const { uid } = pod.metadata;
    const used = await this.emptyDirUsage(pod);
    const found = await Promise.all(
      (pod.spec.volumes ?? []).map(async (volume): Promise<VolumeUsage[]> => {
        const { name, csi, emptyDir, nfs } = volume;
        const claim = claimNameOf(pod, volume);
        const path = this.#pods.get(uid)?.prepared.get(name)?.path;
        if (path === undefined || [claim, csi, emptyDir, nfs].every((one) => one === undefined)) return [];
        const fromDriver = await this.#options
          .csi?.()
          ?.usage(uid, name)
          .catch(harmless("the file system's own figures are used instead"));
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
    const found = [
      ...(await namesIn(join(this.#options.rootDir, 'pods'))),
      ...((await this.#options.csi?.()?.podUids()) ?? []),
    ];
    return [...new Set(found)];
  }

  /** Releases the pod's volumes, and deletes its other files too. */
  async tearDown(uid: string): Promise<void> {
    await this.release(uid);
    await removeTree(this.podFolder(uid));
    this.#pods.delete(uid);
  }

  /**
   * Unmounts and deletes the volumes of a pod that will not run again. Claims and hostPaths keep their data.
   */
  async release(uid: string): Promise<void> {
    const state = this.#stateOf(uid);
    state.isReleased = true;
    // MOUNT-1: wait for mounts in progress. The callers of `setUp` get their errors.
    await Promise.allSettled(state.mounting);
    state.prepared.clear();
    await this.#options.devices?.close(uid);
    await this.#options.views?.tearDown(uid);
    await this.#options.csi?.()?.tearDown(uid);
    await this.#options.nfs.tearDown(uid);
    await this.#options.localDevices.tearDown(uid);
    const folder = join(this.podFolder(uid), 'volumes');
    const inMemory = (await namesIn(folder)).filter((plugin) => MEMORY_PLUGIN.test(plugin));
    for (const parent of inMemory.map((plugin) => join(folder, plugin)))
      await unmount((await namesIn(parent)).map((name) => join(parent, name)));
    await removeTree(folder);
  }
}

/** Matches the plugins whose volumes can be a tmpfs. */
const MEMORY_PLUGIN = /~(empty-dir|secret|downward-api|projected)/;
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
  return 'kubernetes.io~empty-dir';
}

function isInMemory({ secret, projected, downwardAPI, emptyDir }: VolumeSpec): boolean {
  return (secret ?? projected ?? downwardAPI) !== undefined || emptyDir?.medium === 'Memory';
}

/** By default, a new volume is open to every user in the pod. A tmpfs also has the sticky bit. */
function modeOf(volume: VolumeSpec): number {
  return volume.emptyDir?.mode ?? (isInMemory(volume) ? 0o1777 : 0o777);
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
