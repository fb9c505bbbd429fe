import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import type { Clock, Timer } from '@kubelab/component-base';
import { addressAt, networkSize, parseNetwork, splitList } from '@kubelab/component-base/ip';
import {
  type AppliedResources,
  type ContainerConfig,
  type ContainerRecord,
  type EngineFeatures,
  type ImageInfo,
  type LogOptions,
  type PodListing,
  type PodSandbox,
  type PodSandboxConfig,
  type Runtime,
  RuntimeError,
  type RuntimeEvent,
} from '../../core/runtime.ts';
import { type HollowRun, hollowRun } from './hollow-run.ts';

export interface HollowRuntimeOptions {
  readonly clock: Clock;
  /** Returns the range of pod addresses. No pod starts before it is known. */
  readonly podCidr: () => string | undefined;
}

/** The addresses .0 and .1 of a pod CIDR are reserved for the network. */
const FIRST_POD_ADDRESS = 2n;

/**
 * Simulates containers: they have names, states, addresses and times, but no processes. Used for labs without
 * an engine, for large clusters and for tests. It is deterministic: ids are hashes of names, and addresses
 * are assigned in order.
 */
export class HollowRuntime implements Runtime {
  readonly scheme = 'hollow';
  readonly isHollow = true;
  readonly #options: HollowRuntimeOptions;
  readonly #sandboxes = new Map<string, PodSandbox>();
  readonly #containers = new Map<string, ContainerRecord>();
  readonly #listeners = new Set<(event: RuntimeEvent) => void>();
  readonly #images = new Set<string>();
  /** The planned exits of containers that have been created but not started. */
  readonly #runs = new Map<string, HollowRun>();
  readonly #timers = new Map<string, Timer>();

  constructor(options: HollowRuntimeOptions) {
    this.#options = options;
  }

  async version() {
    return 'hollow://1';
  }

  /** Reports every security feature as supported, because there are no processes to restrict. */
  async features(): Promise<EngineFeatures> {
    return {
      appArmor: true,
      seLinux: true,
      userNamespaces: true,
      recursiveReadOnly: true,
      strictGroups: true,
    };
  }

  async runPodSandbox(config: PodSandboxConfig): Promise<PodSandbox> {
    const { pod, attempt, namespaces } = config;
    const sandbox: PodSandbox = {
      id: hash('sha256', `sandbox ${pod.uid} ${attempt}`),
      pod,
      attempt,
      isReady: true,
      createdAtMs: this.#options.clock.now(),
      ...(namespaces.hostNetwork ? { ip: '' } : this.#freeIps()),
    };
    this.#sandboxes.set(sandbox.id, sandbox);
    return sandbox;
  }

  async stopPodSandbox(id: string): Promise<void> {
    const sandbox = this.#sandboxes.get(id);
    if (sandbox === undefined) return;
    for (const record of this.#containers.values()) if (record.sandboxId === id) this.#end(record, 137);
    this.#sandboxes.set(id, { ...sandbox, isReady: false, ip: '', moreIps: undefined });
  }

  async removePodSandbox(id: string): Promise<void> {
    await this.stopPodSandbox(id);
    this.#sandboxes.delete(id);
  }

  async createContainer(sandboxId: string, config: ContainerConfig): Promise<string> {
    const { pod, name, attempt } = config;
    if (this.#sandboxes.get(sandboxId)?.isReady !== true)
      throw new RuntimeError('not-found', 'no such sandbox');
    const { cpuShares = 0, cpuQuotaUs = 0, memoryBytes = 0 } = { ...config.resources };
    const id = hash('sha256', `container ${pod.uid} ${name} ${attempt}`);
    this.#containers.set(id, {
      id,
      pod,
      name,
      attempt,
      sandboxId,
      hash: config.hash,
      state: 'created',
      image: config.image,
      imageId: imageId(config.image),
      tty: config.tty,
      ...(config.stopSignal !== undefined && { stopSignal: config.stopSignal }),
      createdAtMs: this.#options.clock.now(),
      resources: { cpuShares, cpuQuotaUs, memoryBytes },
    });
    const run = hollowRun(config);
    if (run !== undefined) this.#runs.set(id, run);
    return id;
  }

  async startContainer(id: string): Promise<void> {
    const record = this.#container(id);
    this.#containers.set(id, { ...record, state: 'running', startedAtMs: this.#options.clock.now() });
    this.#emit({ type: 'started', podUid: record.pod.uid, id });
    const run = this.#runs.get(id);
    if (run === undefined) return;
    this.#runs.delete(id);
    const end = () => {
      const now = this.#containers.get(id);
      if (now !== undefined) this.#end(now, run.exitCode, run.oomKilled);
    };
    this.#timers.set(id, this.#options.clock.setTimer(run.afterMs, end));
  }

  async stopContainer(id: string): Promise<void> {
    const record = this.#containers.get(id);
    if (record !== undefined) this.#end(record, 137);
  }

  async removeContainer(id: string): Promise<void> {
    const record = this.#containers.get(id);
    if (record === undefined) return;
    this.#containers.delete(id);
    this.#emit({ type: 'removed', podUid: record.pod.uid, id });
  }

  async containerStatus(id: string): Promise<ContainerRecord> {
    return this.#container(id);
  }

  async updateContainerResources(id: string, resources: AppliedResources): Promise<void> {
    this.#containers.set(id, { ...this.#container(id), resources });
  }

  /** Simulates the exit of a container's process, for tests and exercises. */
  exit(id: string, exitCode: number): void {
    this.#end(this.#container(id), exitCode);
  }

  async listPods(podUid?: string): Promise<PodListing> {
    const isWanted = ({ pod }: { readonly pod: { readonly uid: string } }) =>
      podUid === undefined || pod.uid === podUid;
    const newestFirst = (a: { attempt: number }, b: { attempt: number }) => b.attempt - a.attempt;
    return {
      sandboxes: [...this.#sandboxes.values()].filter(isWanted).toSorted(newestFirst),
      containers: [...this.#containers.values()].filter(isWanted).toSorted(newestFirst),
    };
  }

  async listStates() {
    const sandboxes = [...this.#sandboxes.values()].map(({ id, pod, isReady }) => ({
      id,
      podUid: pod.uid,
      isRunning: isReady,
    }));
    const containers = [...this.#containers.values()].map(({ id, pod, state }) => ({
      id,
      podUid: pod.uid,
      isRunning: state === 'running',
    }));
    return [...sandboxes, ...containers];
  }

  subscribe(onEvent: (event: RuntimeEvent) => void, signal: AbortSignal): Promise<void> {
    this.#listeners.add(onEvent);
    return new Promise((resolve) => {
      signal.addEventListener('abort', () => {
        this.#listeners.delete(onEvent);
        resolve();
      });
    });
  }

  execSync(): Promise<never> {
    return Promise.reject(refusal('exec'));
  }
  exec(): Promise<never> {
    return Promise.reject(refusal('exec'));
  }
  attach(): Promise<never> {
    return Promise.reject(refusal('attach'));
  }
  portForward(): Promise<never> {
    return Promise.reject(refusal('port-forward'));
  }

  async logs(
    id: string,
    options: LogOptions,
    out: { readonly stdout: NodeJS.WritableStream },
  ): Promise<void> {
    const { name, pod, createdAtMs } = this.#container(id);
    const time = options.timestamps ? new Date(createdAtMs).toISOString().replace('Z', '000000Z ') : '';
    out.stdout.write(
      `${time}hollow container ${name} of pod ${pod.namespace}/${pod.name}: no process, no output\n`,
    );
  }

  async imageStatus(image: string): Promise<ImageInfo | undefined> {
    this.#images.add(image);
    return { id: imageId(image), names: [image], digests: [], sizeBytes: 0, user: '65535' };
  }
  async pullImage(image: string): Promise<void> {
    this.#images.add(image);
  }
  async loadImage(): Promise<void> {
    // Every image is treated as present.
  }
  async exportImage(): Promise<Readable> {
    const { pack } = await import('tar-stream');
    const tar = pack();
    tar.finalize(); // hollow containers need no image files
    return Readable.from(tar);
  }
  async listImages(): Promise<readonly ImageInfo[]> {
    return [...this.#images].map((image) => ({
      id: imageId(image),
      names: [image],
      digests: [],
      sizeBytes: 0,
    }));
  }
  async removeImage(image: string): Promise<void> {
    this.#images.delete(image);
  }
  async containerDiskBytes(): Promise<number> {
    return 0;
  }
  async imagePath(): Promise<undefined> {
    return undefined;
  }
  async containerStats(): Promise<undefined> {
    return undefined;
  }
  async nodeStats(): Promise<undefined> {
    return undefined;
  }
  close(): void {
    for (const timer of this.#timers.values()) timer.cancel();
  }

  #container(id: string): ContainerRecord {
    const record = this.#containers.get(id);
    if (record === undefined) throw new RuntimeError('not-found', `no such container: ${id}`);
    return record;
  }

  #end(record: ContainerRecord, exitCode: number, oomKilled = false): void {
    if (record.state !== 'running') return;
    this.#timers.get(record.id)?.cancel();
    this.#timers.delete(record.id);
    const finishedAtMs = this.#options.clock.now();
    this.#containers.set(record.id, { ...record, state: 'exited', exitCode, finishedAtMs, oomKilled });
    this.#emit({ type: 'died', podUid: record.pod.uid, id: record.id });
  }

  #emit(event: RuntimeEvent): void {
    for (const listener of this.#listeners) queueMicrotask(() => listener(event));
  }

  /**
   * Finds a free pod IP for each IP family. All of them are at the same offset within the node's pod CIDRs.
   */
  #freeIps(): Pick<PodSandbox, 'ip' | 'moreIps'> {
    const networks = splitList(this.#options.podCidr() ?? '').flatMap((cidr) => parseNetwork(cidr) ?? []);
    const [primary, ...others] = networks;
    if (primary === undefined) throw new RuntimeError('refused', 'the pod CIDR of the node is not known yet');
    const taken = new Set([...this.#sandboxes.values()].map(({ ip }) => ip));
    const last = networkSize(primary) - 1n;
    for (let index = FIRST_POD_ADDRESS; index < last; index++) {
      const ip = addressAt(primary, index);
      if (taken.has(ip)) continue;
      const moreIps = others.map((network) => addressAt(network, index));
      return moreIps.length === 0 ? { ip } : { ip, moreIps };
    }
    throw new RuntimeError('refused', 'no free address in the pod CIDR');
  }
}

function refusal(what: string): RuntimeError {
  return new RuntimeError(
    'refused',
    `${what} is not possible: this node is hollow, so its containers have no processes`,
  );
}

function imageId(image: string): string {
  return `sha256:${hash('sha256', `image ${image}`)}`;
}
