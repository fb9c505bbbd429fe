/** Converts CRI responses to the Docker API's description of a container or pod sandbox. */
import { containerName, LABEL, podOf, SANDBOX_CONTAINER } from '../../core/names.ts';
import {
  CONTAINER_STATE,
  type ContainerStatus,
  type PodSandboxStatus,
  SANDBOX_READY,
} from '../../runtime/cri/messages.ts';
import { timeMs } from '../../runtime/cri/records.ts';
import type { ProcessSpec } from '../../runtime/cri/tasks.ts';
import { shortName } from './names.ts';

/** The fields of the OCI runtime specification that the Docker API reports. */
export interface RuntimeSpec {
  readonly process?: ProcessSpec & { readonly oomScoreAdj?: number };
  readonly hostname?: string;
  readonly mounts?: readonly SpecMount[];
  readonly root?: { readonly readonly?: boolean };
  readonly linux?: {
    readonly cgroupsPath?: string;
    readonly resources?: {
      readonly cpu?: { readonly shares?: number; readonly quota?: number; readonly period?: number };
      readonly memory?: { readonly limit?: number };
    };
  };
}

interface SpecMount {
  readonly destination: string;
  readonly type?: string;
  readonly source?: string;
  readonly options?: readonly string[];
}

/** Extra information beyond CRI, in containerd's format. */
export interface ContainerInfo {
  readonly sandboxID?: string;
  readonly pid?: number;
  readonly snapshotKey?: string;
  readonly runtimeSpec?: RuntimeSpec | null;
  readonly config?: CriConfig;
}

interface CriConfig {
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly tty?: boolean;
  readonly stdin?: boolean;
  readonly stdin_once?: boolean;
  readonly linux?: {
    readonly security_context?: {
      readonly privileged?: boolean;
      readonly capabilities?: {
        readonly add_capabilities?: readonly string[];
        readonly drop_capabilities?: readonly string[];
      };
    };
  };
}

export interface SandboxInfo extends Omit<ContainerInfo, 'config'> {
  readonly image?: string;
  readonly config?: { readonly hostname?: string };
}

export interface Container {
  readonly id: string;
  /** The container's name in the format that Docker nodes use: `k8s_web_web-0_default_<uid>_0`. */
  readonly name: string;
  readonly isSandbox: boolean;
  /** The id of the sandbox whose network this container uses. */
  readonly sandboxId: string;
  readonly image: string;
  readonly imageId: string;
  readonly state: 'created' | 'running' | 'exited';
  readonly createdAtMs: number;
  readonly startedAtMs: number | undefined;
  readonly finishedAtMs: number | undefined;
  readonly exitCode: number;
  readonly isOutOfMemory: boolean;
  readonly error: string;
  readonly pid: number;
  readonly ip: string;
  readonly logPath: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly spec: RuntimeSpec;
  readonly config: CriConfig;
  readonly snapshot: string;
}

export function containerOf(status: ContainerStatus, info: ContainerInfo): Container {
  const { name = '', attempt = 0 } = status.metadata ?? {};
  const isRunning = status.state === CONTAINER_STATE.running;
  const isCreated = status.state === CONTAINER_STATE.created;
  return {
    id: status.id,
    name: containerName(podOf(status.labels), name, attempt),
    isSandbox: false,
    sandboxId: info.sandboxID ?? '',
    image: shortName(status.image?.image ?? status.imageRef),
    imageId: status.imageRef,
    state: isRunning ? 'running' : isCreated ? 'created' : 'exited',
    createdAtMs: timeMs(status.createdAt) ?? 0,
    startedAtMs: timeMs(status.startedAt),
    finishedAtMs: timeMs(status.finishedAt),
    exitCode: status.exitCode,
    isOutOfMemory: status.reason === 'OOMKilled',
    error: status.message,
    pid: isRunning ? (info.pid ?? 0) : 0,
    ip: '',
    logPath: status.logPath,
    labels: status.labels,
    spec: info.runtimeSpec ?? {},
    config: info.config ?? {},
    snapshot: info.snapshotKey ?? status.id,
  };
}

export function sandboxOf(status: PodSandboxStatus, info: SandboxInfo, imageId: string): Container {
  const isReady = status.state === SANDBOX_READY;
  const createdAtMs = timeMs(status.createdAt) ?? 0;
  const attempt = status.metadata?.attempt ?? 0;
  return {
    id: status.id,
    name: containerName(podOf(status.labels), SANDBOX_CONTAINER, attempt),
    isSandbox: true,
    sandboxId: '',
    image: shortName(info.image ?? ''),
    imageId,
    state: isReady ? 'running' : 'exited',
    createdAtMs,
    startedAtMs: createdAtMs,
    // CRI does not report when a sandbox stopped, so use its creation time.
    finishedAtMs: isReady ? undefined : createdAtMs,
    exitCode: 0,
    isOutOfMemory: false,
    error: '',
    pid: isReady ? (info.pid ?? 0) : 0,
    ip: status.network?.ip ?? '',
    logPath: '',
    labels: { ...status.labels, [LABEL.containerName]: SANDBOX_CONTAINER },
    spec: { ...info.runtimeSpec, hostname: info.config?.hostname ?? '' },
    config: {},
    snapshot: info.snapshotKey ?? status.id,
  };
}
