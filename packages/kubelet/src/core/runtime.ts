/**
 * The interface between the kubelet, which starts no container itself, and a container runtime. It follows
 * the Container Runtime Interface (CRI), so that both Docker and CRI runtimes can implement it. A pod is a
 * sandbox, which holds the shared namespaces, and the containers that run in it.
 *
 * Ids are the runtime's own, without a scheme. A call for an object that no longer exists throws a
 * `RuntimeError` with the reason `not-found`, except for stop and remove, which succeed.
 *
 * In Kubernetes: `RuntimeService` and `ImageService` in
 * staging/src/k8s.io/cri-api/pkg/apis/runtime/v1/api.proto.
 */
import type { Duplex, Readable, Writable } from 'node:stream';
import type { DnsConfig } from '@kubelab/api/pod-dns';
import type { TerminalSize } from '@kubelab/streams';

export interface Runtime {
  /** The scheme of container ids in a pod's status: `docker://<id>`. */
  readonly scheme: string;
  /**
   * True if the runtime runs no real processes. Probes are then simulated, hooks succeed, and no usage is
   * measured.
   */
  readonly isHollow: boolean;
  /** True if the runtime writes logs to `--pod-logs-dir` itself, and the kubelet rotates them. */
  readonly writesLogFiles?: boolean;
  /**
   * True if the runtime mounts image volumes itself (`Mount.image`). Otherwise the kubelet unpacks them with
   * `exportImage`.
   */
  readonly mountsImages?: boolean;
  /**
   * Returns the runtime's name and version, such as `docker://20.10.24`, for
   * nodeInfo.containerRuntimeVersion.
   */
  version(): Promise<string>;
  /**
   * Returns the security features that the runtime supports. If this method is absent, the runtime supports
   * only capabilities and seccomp.
   */
  features?(): Promise<EngineFeatures>;
  /**
   * Returns upstream's error message if the pod network is not ready, or else undefined. Only runtimes that
   * use CNI plugins implement this method.
   */
  networkProblem?(): Promise<string | undefined>;

  runPodSandbox(config: PodSandboxConfig): Promise<PodSandbox>;
  stopPodSandbox(id: string): Promise<void>;
  removePodSandbox(id: string): Promise<void>;

  createContainer(sandboxId: string, config: ContainerConfig): Promise<string>;
  startContainer(id: string): Promise<void>;
  /**
   * Sends the container's stop signal, and kills the container after the grace period. A second call with a
   * shorter grace period overrides the first.
   */
  stopContainer(id: string, gracePeriodSeconds: number): Promise<void>;
  removeContainer(id: string): Promise<void>;
  containerStatus(id: string): Promise<ContainerRecord>;
  /** Changes the resources of a running container. */
  updateContainerResources(id: string, resources: AppliedResources): Promise<void>;
  /**
   * Changes the CPUs that a running container may use. Runtimes that only simulate containers do not
   * implement this method.
   */
  updateContainerCpus?(id: string, cpusetCpus: string): Promise<void>;
  /** Writes the state of a running container to an archive. With a timeout of 0, the runtime chooses one. */
  checkpointContainer?(id: string, path: string, timeoutSeconds: number): Promise<void>;

  /**
   * Lists this kubelet's sandboxes and containers with their statuses. Combines CRI's ListPodSandbox and
   * ListContainers.
   */
  listPods(podUid?: string): Promise<PodListing>;
  /** Lists only IDs and states, so that it is cheap to call often. */
  listStates(): Promise<readonly StateEntry[]>;
  /**
   * Calls `onEvent` for each runtime event. Resolves when the stream ends, because the engine is unavailable
   * or the signal was aborted.
   */
  subscribe(onEvent: (event: RuntimeEvent) => void, signal: AbortSignal): Promise<void>;

  execSync(id: string, command: readonly string[], timeoutMs: number): Promise<ExecResult>;
  /** Runs a command in the container, and resolves with its exit code. */
  exec(id: string, command: readonly string[], tty: boolean, io: StreamIo): Promise<number>;
  /** Attaches to the container's streams. Resolves when the container exits or the client disconnects. */
  attach(id: string, io: StreamIo): Promise<void>;
  /** Connects to a port on the pod's `localhost`. */
  portForward(sandboxId: string, port: number): Promise<Duplex>;
  logs(id: string, options: LogOptions, out: LogSinks, signal: AbortSignal): Promise<void>;

  /** Tells the runtime that the log file was renamed and a new one has to be started. */
  reopenLog?(id: string): Promise<void>;

  imageStatus(image: string): Promise<ImageInfo | undefined>;
  /** Pulls from a registry. */
  pullImage(
    image: string,
    credentials: RegistryCredentials | undefined,
    onProgress?: OnPullProgress,
    limits?: PullLimits,
  ): Promise<void>;
  /** Returns the result of `contentsOf` for an image. */
  imageContents?(image: string): Promise<string | undefined>;
  /** Returns undefined if the runtime can only do what CRI defines. */
  imageTags?(): Promise<ImageTags | undefined>;
  /** Loads a `docker save` archive that contains the image with the name `image`. */
  loadImage(tar: Readable, image: string): Promise<void>;
  /** Returns an image's files as an archive, for image volumes. */
  exportImage(image: string): Promise<Readable>;
  listImages(): Promise<readonly ImageInfo[]>;
  removeImage(image: string): Promise<void>;
  /** Deletes the layers that interrupted pulls and removed images have left, so that no pull reuses them. */
  removeUnusedLayers?(): Promise<void>;

  /**
   * Returns the PID of the container's first process, or 0 if it is not running. Absent without real
   * processes.
   */
  containerPid?(id: string): Promise<number>;
  containerStats(id: string): Promise<ContainerStats | undefined>;
  /** Returns the disk space used by a container's own files and its log, excluding volumes. */
  containerDiskBytes(id: string): Promise<number>;
  /** Returns the parts of `containerDiskBytes`. */
  containerDiskUsage?(id: string): Promise<ContainerDiskUsage>;
  /** Returns the folder in which the runtime stores images, or undefined if there is none. */
  imagePath(): Promise<string | undefined>;
  /** Returns the resource usage of the whole node. */
  nodeStats(): Promise<ContainerStats | undefined>;
  close(): void;
}

export type RuntimeErrorReason = 'not-found' | 'down' | 'refused';

/** Thrown if the engine returns an error or does not respond. */
export class RuntimeError extends Error {
  readonly reason: RuntimeErrorReason;
  constructor(reason: RuntimeErrorReason, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'RuntimeError';
    this.reason = reason;
  }
}

/** Ignores a `not-found` error for a container or image, and rethrows any other error. */
export function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof RuntimeError) || error.reason !== 'not-found') throw error;
}

/** This machine's architecture in Go's naming, which images and nodes use. */
export const ARCH = { x64: 'amd64', ia32: '386' }[process.arch as string] ?? process.arch;

/** The features that depend on the OCI runtime, and can therefore differ between runtime handlers. */
export interface HandlerFeatures {
  readonly userNamespaces: boolean;
  readonly recursiveReadOnly?: boolean;
}

/** The security features of an engine and its default handler. */
export interface EngineFeatures extends HandlerFeatures {
  readonly appArmor: boolean;
  readonly seLinux: boolean;
  /**
   * True if the engine can ignore the groups that the image defines for the user
   * (`supplementalGroupsPolicy: Strict`).
   */
  readonly strictGroups?: boolean;
  /** The handlers that a RuntimeClass can select, by name. */
  readonly handlers?: ReadonlyMap<string, HandlerFeatures>;
  /** Linux capabilities that this version of the engine is too old to know. */
  readonly unknownCapabilities?: readonly string[];
}

export interface PodIdentity {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
}

export type { DnsConfig };

export interface PortMapping {
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  /** The host address. Empty means all of the node's addresses. */
  readonly hostIp: string;
  readonly hostPort: number;
  readonly containerPort: number;
}

export interface PodSandboxConfig {
  readonly pod: PodIdentity;
  /** The pod's labels, so that users can find its sandbox with `crictl` and `docker`. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  readonly attempt: number;
  readonly hostname: string;
  /**
   * `hostname.domainname` is written before the host name in /etc/hosts, so that `hostname -f` returns it.
   */
  readonly domainname?: string | undefined;
  /** Whether the kernel's host name is set to the fully qualified domain name. */
  readonly hasFullHostname?: boolean;
  /** The pod's DNS settings, or undefined to use the node's resolv.conf. */
  readonly dns: DnsConfig | undefined;
  readonly hostAliases: readonly { readonly ip: string; readonly hostnames: readonly string[] }[];
  readonly namespaces: NamespaceOptions;
  /** The host ports for the CNI plugin to forward. Only set if the kubelet does not forward them itself. */
  readonly portMappings?: readonly PortMapping[] | undefined;
  /** Whether any of the pod's containers is privileged, which CRI runtimes need to know in advance. */
  readonly hasPrivileged?: boolean | undefined;
  /** The handler of the RuntimeClass; undefined for the engine's default. */
  readonly runtimeHandler?: string | undefined;
  readonly sysctls: Readonly<Record<string, string>>;
  /** The pod's own cgroup. Undefined means the runtime's default. */
  readonly cgroupParent?: string | undefined;
}

export interface NamespaceOptions {
  readonly hostNetwork: boolean;
  readonly hostPid: boolean;
  readonly hostIpc: boolean;
  readonly sharePid: boolean;
  /**
   * The node's user and group IDs to which the pod's user namespace is mapped. Undefined if the pod shares
   * the node's IDs.
   */
  readonly userIds?: IdRange | undefined;
}

export interface IdRange {
  readonly first: number;
  readonly count: number;
}

export interface PodSandbox {
  readonly id: string;
  readonly pod: PodIdentity;
  readonly attempt: number;
  readonly isReady: boolean;
  readonly createdAtMs: number;
  /** Empty for a host-network pod, and until the sandbox is ready. */
  readonly ip: string;
  /** The pod's addresses in IP families other than that of `ip`. */
  readonly moreIps?: readonly string[] | undefined;
}

export interface Mount {
  readonly hostPath: string;
  readonly containerPath: string;
  readonly readOnly: boolean;
  /** Whether a read-only mount also makes its submounts read-only. If unset, it does not. */
  readonly recursiveReadOnly?: 'IfPossible' | 'Enabled' | undefined;
  readonly propagation: 'private' | 'rslave' | 'rshared';
  /**
   * The source of an image volume. Such a mount has no `hostPath`. Only set if the runtime's `mountsImages`
   * is true.
   */
  readonly image?: { readonly name: string; readonly subPath: string };
}

/** A device of the node, as the container sees it. */
export interface DeviceMapping {
  readonly hostPath: string;
  readonly containerPath: string;
  /** A combination of r (read), w (write) and m (mknod). */
  readonly permissions: string;
}

/** The default period for CPU quotas, in both the kernel and upstream. */
export const CPU_PERIOD_US = 100_000;

/**
 * The CPUs and NUMA nodes that a container may use, in the kernel's list format (`0-3,8`). Absent means all.
 */
export interface CpusetResources {
  readonly cpusetCpus?: string;
  /** The NUMA nodes that the container may allocate memory from. */
  readonly cpusetMems?: string;
}

export interface ContainerResources extends CpusetResources {
  /** cgroup v1 shares; undefined for the engine's default. */
  readonly cpuShares?: number;
  /** Microseconds of CPU time in each period. It may be more than the machine has. */
  readonly cpuQuotaUs?: number;
  /** Undefined for `CPU_PERIOD_US`. */
  readonly cpuPeriodUs?: number | undefined;
  readonly memoryBytes?: number;
  readonly oomScoreAdj: number;
  /** Whether an OOM kill applies to all processes of the container. Only cgroup v2 supports this. */
  readonly isOomGroup?: boolean;
}

/** The resources of a container that can be changed while it runs; 0 for no limit. */
export interface AppliedResources {
  readonly cpuShares: number;
  readonly cpuQuotaUs: number;
  readonly cpuPeriodUs?: number | undefined;
  readonly memoryBytes: number;
}

/** The type `localhost` refers to a profile file on the node. The file's content is passed to the engine. */
export type SeccompProfile =
  | { readonly type: 'unconfined' }
  | { readonly type: 'runtime-default' }
  | { readonly type: 'localhost'; readonly path: string };

export interface ContainerSecurity {
  readonly user?: string;
  readonly groups: readonly string[];
  /** Whether the groups that the image defines for the user are left out. */
  readonly strictGroups?: boolean;
  readonly capabilitiesAdd: readonly string[];
  readonly capabilitiesDrop: readonly string[];
  readonly privileged: boolean;
  readonly readOnlyRootFilesystem: boolean;
  readonly noNewPrivileges: boolean;
  readonly seccomp: SeccompProfile;
  /** The AppArmor profile and SELinux labels as Docker's security options. */
  readonly securityModules?: readonly string[];
  /** Whether /proc is shown completely, including parts that engines hide by default. */
  readonly unmaskedProc?: boolean;
}

export interface ContainerConfig {
  readonly pod: PodIdentity;
  readonly name: string;
  readonly attempt: number;
  /** The engine's current id or name for the image. */
  readonly image: string;
  /** Hash of the container's spec. If it changes, the container has to be restarted. */
  readonly hash: string;
  readonly command: readonly string[] | undefined;
  readonly args: readonly string[] | undefined;
  readonly env: readonly string[];
  readonly workingDir: string | undefined;
  readonly mounts: readonly Mount[];
  readonly devices?: readonly DeviceMapping[];
  /**
   * Annotations for the container runtime. They come from the device plugins and drivers that provide the
   * container's devices.
   */
  readonly annotations?: Readonly<Record<string, string>>;
  readonly stdin: boolean;
  readonly stdinOnce: boolean;
  readonly tty: boolean;
  /** A name such as `SIGUSR1`, or undefined for the image's stop signal. */
  readonly stopSignal?: string | undefined;
  readonly namespaces: NamespaceOptions;
  /** For an ephemeral container, the container whose process namespace it shares. */
  readonly targetContainerId?: string | undefined;
  /** The same runtime handler as the container's sandbox. */
  readonly runtimeHandler?: string | undefined;
  readonly resources: ContainerResources;
  /** The same parent cgroup as the container's sandbox. */
  readonly cgroupParent?: string | undefined;
  readonly security: ContainerSecurity;
  /**
   * Whether the container is expected to exit, like init containers and those of Jobs. The hollow runtime
   * simulates the exit.
   */
  readonly isTask?: boolean;
  readonly podAnnotations?: Readonly<Record<string, string>> | undefined;
}

export type ContainerRunState = 'created' | 'running' | 'exited';

/** A running or exited container in the runtime. */
export interface ContainerRecord {
  readonly id: string;
  readonly pod: PodIdentity;
  readonly name: string;
  readonly attempt: number;
  readonly sandboxId: string;
  readonly hash: string;
  readonly state: ContainerRunState;
  /** The image's name in the pod's spec or in the engine. */
  readonly image: string;
  readonly imageId: string;
  readonly tty: boolean;
  readonly createdAtMs: number;
  readonly startedAtMs?: number;
  readonly finishedAtMs?: number;
  readonly exitCode?: number;
  readonly oomKilled?: boolean;
  /**
   * True if the runtime did not see the container exit, as after a power failure. Docker does not report
   * this.
   */
  readonly isLost?: boolean;
  /** The engine's error, if the container could not start. */
  readonly error?: string;
  /** The signal that will stop the container; undefined if the runtime does not return it. */
  readonly stopSignal?: string | undefined;
  /** The current resources; undefined if the runtime does not return them. */
  readonly resources?: AppliedResources;
  /** The identity with which the first process was started; undefined if the runtime does not return it. */
  readonly user?: { readonly uid: number; readonly gid: number; readonly groups: readonly number[] };
}

export interface PodListing {
  readonly sandboxes: readonly PodSandbox[];
  readonly containers: readonly ContainerRecord[];
}

export interface StateEntry {
  readonly id: string;
  readonly podUid: string;
  readonly isRunning: boolean;
}

export interface RuntimeEvent {
  readonly type: 'started' | 'died' | 'oom' | 'removed';
  readonly podUid: string;
  readonly id: string;
}

export interface ExecResult {
  readonly exitCode: number;
  /** stdout and stderr in the order of arrival, limited in size. */
  readonly output: string;
  readonly timedOut: boolean;
}

/** The streams of an interactive session. A `RemoteCommandSession` satisfies this interface. */
export interface StreamIo {
  readonly stdin: Readable | undefined;
  readonly stdout: Writable | undefined;
  readonly stderr: Writable | undefined;
  readonly signal: AbortSignal;
  onResize(handler: (size: TerminalSize) => void): void;
}

export interface LogOptions {
  readonly follow: boolean;
  readonly timestamps: boolean;
  /** How many lines to return from the end of the log, or undefined for all lines. */
  readonly tailLines: number | undefined;
  readonly sinceMs: number | undefined;
  /** Only supported by runtimes that write log files. */
  readonly untilMs?: number | undefined;
  readonly tty: boolean;
}

export interface LogSinks {
  readonly stdout: Writable;
  readonly stderr: Writable;
}

export type OnPullProgress = (sizes: { readonly bytes?: number; readonly totalBytes?: number }) => void;

/**
 * Only Docker needs these. A CRI runtime reports no progress, and does not keep retrying a registry that is
 * gone.
 */
export interface PullLimits {
  /** How long the pull may make no progress. */
  readonly silenceMs: number;
  readonly signal?: AbortSignal;
}

/** The same limit as in containerd 1.7 and later. */
export const PULL_SILENCE_MS = 5 * 60_000;

/** Adds and removes single names of an image. */
export interface ImageTags {
  add(image: string, name: string): Promise<void>;
  remove(name: string): Promise<void>;
}

export interface ImageInfo {
  readonly id: string;
  readonly names: readonly string[];
  readonly digests: readonly string[];
  readonly sizeBytes: number;
  /** The image's USER; empty for root. Only set by `imageStatus`. */
  readonly user?: string;
  /** The engine's name for the image, if it differs from the requested one. */
  readonly reference?: string;
  /** True if the runtime itself needs the image, which is then never removed. */
  readonly isPinned?: boolean;
}

/**
 * The credentials for a registry. The server address is left out on purpose. A runtime would parse a host
 * from that address, and ignore the credentials if the host differed from the image's registry.
 */
export interface RegistryCredentials {
  readonly username: string;
  readonly password: string;
}

export interface FileUsage {
  readonly usedBytes: number;
  readonly inodesUsed?: number | undefined;
}

export interface ContainerDiskUsage {
  readonly rootfs: FileUsage;
  readonly logs?: FileUsage;
}

export function totalBytes({ rootfs, logs }: ContainerDiskUsage): number {
  return rootfs.usedBytes + (logs?.usedBytes ?? 0);
}

/** The kernel's counters for a container or for the whole node. */
export interface ContainerStats {
  readonly atMs: number;
  readonly cpuNanoseconds: number;
  readonly userNanoseconds: number;
  readonly systemNanoseconds: number;
  /**
   * The number of CPU periods in which the container's CPU limit was enforced. `throttledPeriods` counts the
   * periods in which the container was throttled.
   */
  readonly periods: number;
  readonly throttledPeriods: number;
  readonly throttledNanoseconds: number;
  readonly memoryBytes: number;
  readonly workingSetBytes: number;
  /** The process IDs in use. Each thread has one. */
  readonly processCount?: number;
  /** The processes, without their additional threads. */
  readonly threadGroupCount?: number;
  readonly oomKills?: number;
  /** The throttling of the pod's cgroup, if the container is in one. */
  readonly podThrottling?: Pick<ContainerStats, 'periods' | 'throttledPeriods' | 'throttledNanoseconds'>;
  /** Only cgroup v2 has these, and only if the kernel collects them. */
  readonly pressure?: Pressures | undefined;
  readonly podPressure?: Pressures | undefined;
  readonly rssBytes: number;
  readonly cacheBytes: number;
  readonly pageFaults: number;
  readonly majorPageFaults: number;
  readonly network: readonly InterfaceStats[];
}

/**
 * Pressure stall information (PSI): how long `some` or all (`full`) tasks of a cgroup have waited for a
 * resource. `total` is in microseconds, and the averages are percentages over 10, 60 and 300 seconds.
 */
export type Pressure = Readonly<
  Record<'some' | 'full', Readonly<Record<'total' | `avg${10 | 60 | 300}`, number>>>
>;
export type Pressures = Readonly<Record<'cpu' | 'memory' | 'io', Pressure>>;

export interface InterfaceStats {
  readonly name: string;
  readonly rxBytes: number;
  readonly rxPackets: number;
  readonly rxErrors: number;
  readonly rxDropped: number;
  readonly txBytes: number;
  readonly txPackets: number;
  readonly txErrors: number;
  readonly txDropped: number;
}
