import { constants, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { podQosClass } from '@kubelab/api';
import { DEFAULT_BUCKETS, errorMessage, histogram, type Logger } from '@kubelab/component-base';
import { harmless, hasCode, ifMissing } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import { classMemoryFiles } from '../core/memory-controls.ts';
import {
  BEST_EFFORT_SETTINGS,
  burstableSettings,
  type CgroupSettings,
  cgroupFiles,
  NODE_PIDS,
  podCgroupSettings,
  QOS_FOLDERS,
  widest,
} from '../core/pod-cgroup.ts';
import { cpuShares, type NodeSize } from '../core/resources.ts';
import type { PodObject } from '../core/types.ts';
import { namesIn } from '../files.ts';

export interface PodCgroupsOptions {
  /** `--cgroup-root`. The engine must manage cgroups itself, not through systemd. */
  readonly root: string;
  readonly log: Logger;
  readonly size: NodeSize;
  /**
   * The resources that all pods may use together: the node's size minus what is reserved for its own
   * processes.
   */
  readonly allocatable: NodeSize;
  /** `--pod-max-pids`, if it is positive. */
  readonly podPids?: number | undefined;
  /** All pods of the node that have not terminated. */
  readonly pods: () => readonly PodObject[];
  readonly hasExclusiveCpus?: (pod: PodObject) => boolean;
  /** The mount point of the cgroup file system. */
  readonly mount?: string;
  /** Starts to time an operation, and returns a function that records its end. */
  readonly time?: (operation: 'create' | 'update' | 'destroy') => () => void;
}

const DURATION = histogram(
  'kubelet_cgroup_manager_duration_seconds',
  'Time to create, update or destroy a cgroup.',
  ['operation_type'],
  DEFAULT_BUCKETS,
);
const POD_UID = /^pod(.+)$/;

function controllersOf({ missingControllers = [] }: NodeSize): string[] {
  return ['memory', 'cpu'].filter((name) => !missingControllers.includes(name));
}

/** Creates the manager of the pod cgroups, or returns undefined if this node does not use pod cgroups. */
export function podCgroups(
  { clock, facts, flags, log, metrics, workers }: KubeletContext,
  hasExclusiveCpus: (pod: PodObject) => boolean,
): PodCgroups | undefined {
  const { cgroupRoot: root, size, unreserved: allocatable } = facts;
  if (root === undefined || controllersOf(size).length === 0) return undefined;
  const time = (operation: string) => {
    const startMs = clock.monotonic();
    return () =>
      metrics.observe(DURATION, { operation_type: operation }, (clock.monotonic() - startMs) / 1000);
  };
  const podPids = flags['pod-max-pids'] > 0 ? flags['pod-max-pids'] : undefined;
  return new PodCgroups({
    root,
    log,
    size,
    allocatable,
    podPids,
    time,
    hasExclusiveCpus,
    pods: () => workers.admitted(),
  });
}

/** Manages the parent cgroups of containers: `kubepods`, the QoS cgroups, and one cgroup per pod. */
export class PodCgroups {
  readonly #options: PodCgroupsOptions;
  readonly #parent: string;
  readonly #mount: string;
  readonly #isUnified: boolean;
  readonly #controllers: readonly string[];
  /** The CPU shares that were last written to the Burstable QoS cgroup. */
  #burstableShares: number | undefined;
  /** The cgroups that already delegate controllers to their children. */
  readonly #delegating = new Set<string>();

  constructor(options: PodCgroupsOptions) {
    this.#options = options;
    this.#parent = join('/', options.root, 'kubepods');
    this.#mount = options.mount ?? '/sys/fs/cgroup';
    this.#isUnified = existsSync(join(this.#mount, 'cgroup.controllers'));

    const hasPids = this.#hasPidsController();
    if (!hasPids && options.podPids !== undefined)
      throw new Error('--pod-max-pids needs the pids cgroup controller, which is not available');
    this.#controllers = [...controllersOf(options.size), ...(hasPids ? ['pids'] : [])];
  }

  /**
   * Limits all pods together to the allocatable resources. Returns false if the node does not permit that.
   */
  async enforceAllocatable(): Promise<boolean> {
    const { allocatable, size, log, podPids = 0 } = this.#options;
    const memoryBytes = allocatable.memoryBytes < size.memoryBytes ? allocatable.memoryBytes : undefined;
    try {
      if (this.#isUnified) await this.#delegate(`${this.#parent}/any`);
      await this.#write(this.#parent, {
        cpuShares: cpuShares(allocatable.cpuMillis),
        memoryBytes,
        pids: Math.max(NODE_PIDS, podPids),
      });
      // An earlier configuration may have left protection behind.
      if (size.memoryControls?.protectsRequests !== true) await this.#protect([]);
      return true;
    } catch (error) {
      log.warn('cannot enforce node allocatable, so pods may use reserved resources', {
        err: errorMessage(error),
      });
      return false;
    }
  }

  /**
   * Creates the parent cgroup for the pod's containers. Returns undefined if the node does not permit that.
   */
  async prepare(pod: PodObject): Promise<string | undefined> {
    const cgroup = `${this.#parent}${QOS_FOLDERS[podQosClass(pod)]}/pod${pod.metadata.uid}`;
    try {
      if (this.#isUnified) await this.#delegate(cgroup);
      await this.#weighClasses();
      await this.#write(cgroup, { ...this.#settingsOf(pod), pids: this.#options.podPids }, 'create');
      return cgroup;
    } catch (error) {
      this.#options.log.warn('pod-level limits are not enforced', {
        pod: pod.metadata.name,
        err: errorMessage(error),
      });
      return undefined;
    }
  }

  /**
   * Applies the new limits to the pod's cgroup. Limits that increase are written before `change` resizes the
   * containers, and limits that decrease are written afterwards.
   */
  async resize(before: PodObject, pod: PodObject, change: () => Promise<void>): Promise<void> {
    const cgroup = this.parentOf(pod);
    if (cgroup === undefined) return change();
    const old = this.#settingsOf(before);
    const wanted = this.#settingsOf(pod);
    try {
      await this.#write(cgroup, widest(old, wanted));
      await change();
      await this.#write(cgroup, wanted);
    } catch (error) {
      await this.#write(cgroup, old).catch(
        harmless('the first error is reported, and the resize is retried'),
      );
      throw error;
    }
    await this.#weighClasses();
  }

  /**
   * Returns the pod's memory usage, including memory-backed volumes, or undefined if the pod has no cgroup.
   */
  async memoryUsage(pod: PodObject): Promise<number | undefined> {
    const cgroup = this.parentOf(pod);
    if (cgroup === undefined || !this.#controllers.includes('memory')) return undefined;
    const file = this.#isUnified ? 'memory.current' : 'memory.usage_in_bytes';
    return Number(await readFile(join(this.#folder(cgroup), file), 'utf8'));
  }

  /** Returns the parent cgroup of a pod whose sandbox is already running. */
  parentOf(pod: PodObject): string | undefined {
    return this.#find(pod.metadata.uid);
  }

  /** Removes the pod's cgroup. Call this after its containers are gone. */
  async remove(podUid: string): Promise<void> {
    const cgroup = this.#find(podUid);
    if (cgroup === undefined) return;
    const done = this.#options.time?.('destroy');
    const hierarchies = this.#isUnified ? [''] : await namesIn(this.#mount);
    await Promise.all(
      hierarchies.map((hierarchy) =>
        rmdir(join(this.#mount, hierarchy, cgroup)).catch((err: unknown) => {
          // A leftover cgroup must not block the pod's deletion. The kubelet's next start removes it.
          if (!hasCode(err, 'ENOENT', 'ENOTDIR'))
            this.#options.log.debug('failed to remove a cgroup', { cgroup, hierarchy, err });
        }),
      ),
    );
    done?.();
    await this.#protectRequests();
  }

  /** Returns the UIDs of the pods that have a cgroup. */
  async podUids(): Promise<readonly string[]> {
    const folders = Object.values(QOS_FOLDERS).map((folder) => this.#folder(this.#parent + folder));
    const names = await Promise.all(folders.map(namesIn));
    return names.flat().flatMap((name) => POD_UID.exec(name)?.[1] ?? []);
  }

  #hasPidsController(): boolean {
    const { root } = this.#options;
    if (!this.#isUnified) return existsSync(join(this.#mount, 'pids', root, 'cgroup.procs'));

    const file = join(this.#mount, root, 'cgroup.controllers');
    return existsSync(file) && /\bpids\b/.test(readFileSync(file, 'utf8'));
  }

  #find(podUid: string): string | undefined {
    const places = Object.values(QOS_FOLDERS).map((folder) => `${this.#parent}${folder}/pod${podUid}`);
    return places.find((cgroup) => existsSync(this.#folder(cgroup)));
  }

  #folder(cgroup: string): string {
    return join(this.#mount, this.#isUnified ? '' : (this.#controllers[0] ?? ''), cgroup);
  }

  #settingsOf(pod: PodObject): CgroupSettings {
    return podCgroupSettings(pod, this.#options.size, this.#options.hasExclusiveCpus?.(pod));
  }

  async #protectRequests(): Promise<void> {
    if (this.#options.size.memoryControls?.protectsRequests === true)
      await this.#protect(this.#options.pods());
  }

  /** Protects as much memory in the cgroups above the pods as `pods` request. */
  async #protect(pods: readonly PodObject[]): Promise<void> {
    if (!this.#isUnified) return;
    const { all, burstable } = classMemoryFiles(pods);
    for (const [folder, files] of [
      ['', all],
      [QOS_FOLDERS.Burstable, burstable],
    ] as const) {
      for (const [name, value] of Object.entries(files)) {
        // Without the memory controller, the file does not exist.
        const flag = constants.O_WRONLY | constants.O_TRUNC;
        await writeFile(join(this.#mount, this.#parent + folder, name), value, { flag }).catch(ifMissing);
      }
    }
  }

  async #weighClasses(): Promise<void> {
    await this.#protectRequests();
    const burstable = burstableSettings(this.#options.pods());
    if (burstable.cpuShares === this.#burstableShares) return;
    this.#burstableShares = undefined;
    await this.#write(this.#parent + QOS_FOLDERS.BestEffort, BEST_EFFORT_SETTINGS);
    await this.#write(this.#parent + QOS_FOLDERS.Burstable, burstable);
    this.#burstableShares = burstable.cpuShares;
  }

  async #write(
    cgroup: string,
    settings: CgroupSettings,
    operation: 'create' | 'update' = 'update',
  ): Promise<void> {
    const done = this.#options.time?.(operation);
    const files = cgroupFiles(settings, cgroup, this.#isUnified ? 2 : 1).filter(([file]) =>
      this.#controllers.some((name) => basename(file).startsWith(name)),
    );
    for (const [folder, own] of Map.groupBy(files, ([file]) => dirname(file))) {
      const isNew = (await mkdir(join(this.#mount, folder), { recursive: true })) !== undefined;
      for (const [file, value] of own) {
        // Write synchronously only if the cgroup is new and so uses no memory. In an existing cgroup,
        // lowering a limit can block until memory is freed.
        if (isNew) writeFileSync(join(this.#mount, file), value);
        else await writeFile(join(this.#mount, file), value);
      }
    }
    done?.();
  }

  /**
   * Enables the controllers in the cgroup's ancestors. In cgroup v2, a controller's files only exist if the
   * parent delegates that controller.
   */
  async #delegate(cgroup: string): Promise<void> {
    if (this.#delegating.has(dirname(cgroup))) return;
    await mkdir(join(this.#mount, dirname(cgroup)), { recursive: true });
    await mkdir(join(this.#mount, this.#parent + QOS_FOLDERS.Burstable), { recursive: true });
    await mkdir(join(this.#mount, this.#parent + QOS_FOLDERS.BestEffort), { recursive: true });
    const parts = dirname(cgroup).split('/').filter(Boolean);
    for (let depth = 0; depth <= parts.length; depth++) {
      const file = join(this.#mount, ...parts.slice(0, depth), 'cgroup.subtree_control');
      await writeFile(
        file,
        this.#controllers
          .map((name) => `+${name}`)
          .toSorted()
          .join(' '),
      );
    }
    this.#delegating.add(dirname(cgroup));
  }
}
