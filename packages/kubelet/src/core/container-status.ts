import type { DeepReadonly } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import type { ProbeResults } from './plan-pod.ts';
import type { Allocation } from './resize.ts';
import { ALL_RESTARTING, LOST_EXIT_CODE, shouldRestart } from './restart-policy.ts';
import type { ContainerRecord } from './runtime.ts';
import {
  type ContainerState,
  type ContainerStatus,
  type PodContainer,
  type PodObject,
  podContainers,
} from './types.ts';

const MESSAGE_CHARS_MAX = 12 * 1024;

/** The state of a container whose exit was not observed, with upstream's reason and message. */
export const LOST = {
  exitCode: LOST_EXIT_CODE,
  reason: 'ContainerStatusUnknown',
  message: 'The container could not be located when the pod was terminated',
} as const;

/** The reason why a container does not exist, from the last attempt to start it. */
export interface WaitingReason {
  readonly reason: string;
  readonly message?: string;
}

export interface ContainerStatusInput {
  readonly pod: PodObject;
  readonly container: PodContainer;
  /** All runs of this container that still exist in the runtime, newest first. */
  readonly runs: readonly ContainerRecord[];
  readonly probes: ProbeResults;
  readonly waiting: WaitingReason | undefined;
  readonly previous: DeepReadonly<ContainerStatus> | undefined;
  /** The contents of each run's terminationMessagePath, by container id. */
  readonly terminationMessages: ReadonlyMap<string, string>;
  /** True once all init containers have completed. */
  readonly isInitialized: boolean;
  /** True if the pod has terminated. In that case, containers that no longer exist keep their last status. */
  readonly isFinished: boolean;
  /** True while a `RestartAllContainers` rule is removing the pod's existing containers. */
  readonly restartsAll?: boolean;
  /**
   * The resources that are in effect for running containers, which lag behind those in `pod` during a resize.
   */
  readonly applied?: Allocation | undefined;
  /** `docker` */
  readonly scheme: string;
  /** Whether the pod's runtime handler supports recursive read-only mounts. */
  readonly hasRecursiveReadOnly?: boolean | undefined;
  readonly hasStopSignals?: boolean;
}

export function containerStatus(input: ContainerStatusInput): ContainerStatus {
  const run = input.runs[0];
  return run === undefined ? statusWithoutRun(input) : statusOfRun(input, run);
}

function statusOfRun(input: ContainerStatusInput, run: ContainerRecord): ContainerStatus {
  const { container, probes, previous } = input;
  const isRunning = run.state === 'running';
  // The runtime may still list a container of a finished pod as running, if it exited while being stopped.
  const isStarted = isRunning && !input.isFinished && probes.startup(run.id) === 'passed';
  const terminated = run.state === 'exited' ? terminatedState(input, run) : undefined;
  const priorRun = input.runs[1];
  const lastState =
    priorRun?.state === 'exited' ? terminatedState(input, priorRun) : lastStateFromStatus(input, run);
  const waits = terminated !== undefined && input.waiting !== undefined && awaitsRestart(input, run.exitCode);
  const state: ContainerState = isRunning
    ? { running: { startedAt: rfc3339(run.startedAtMs ?? run.createdAtMs) } }
    : waits || terminated === undefined
      ? { waiting: waitingState(input) }
      : terminated;
  const ready =
    container.kind === 'init'
      ? state.terminated?.exitCode === 0
      : container.kind !== 'ephemeral' && isStarted && probes.isReady(run.id);
  return {
    name: container.spec.name,
    state,
    lastState: (waits ? terminated : lastState) ?? {},
    ready,
    restartCount: Math.max(run.attempt, previous?.restartCount ?? 0),
    // Use the image name from the pod's spec if the engine reports either an empty name or kubelab's internal
    // `by-digest:` name.
    image: run.image === '' || run.image.includes('by-digest:') ? (container.spec.image ?? '') : run.image,
    imageID: run.imageId,
    containerID: `${input.scheme}://${run.id}`,
    ...(container.kind === 'ephemeral' ? {} : { started: isStarted }),
    ...resourcesOf(container, isRunning ? input.applied : undefined),
    ...userOf(run),
    ...(input.hasStopSignals === true && run.stopSignal !== undefined && { stopSignal: run.stopSignal }),
    ...volumeMountsOf(input),
  };
}

/** Reports whether an exited container may be shown as waiting. Otherwise it stays terminated. */
function awaitsRestart({ pod, container: { kind, spec } }: ContainerStatusInput, exitCode = 0): boolean {
  if (kind === 'ephemeral' || (kind !== 'regular' && exitCode === 0)) return false;
  return shouldRestart(pod, spec, { state: 'exited', exitCode });
}

function userOf({ user }: ContainerRecord): Pick<ContainerStatus, 'user'> {
  if (user === undefined) return {};
  const { uid, gid, groups } = user;
  return { user: { linux: { uid, gid, ...(groups.length > 0 && { supplementalGroups: [...groups] }) } } };
}

/** Returns the container's actual resources, which the status shows alongside the requested ones. */
function resourcesOf({ spec }: PodContainer, applied: Allocation | undefined): Partial<ContainerStatus> {
  const allocated = spec.resources?.requests;
  const { limits, requests } = (applied === undefined ? spec.resources : applied.get(spec.name)) ?? {};
  return {
    ...(allocated === undefined ? {} : { allocatedResources: { ...allocated } }),
    resources: {
      ...(limits === undefined ? {} : { limits: { ...limits } }),
      ...(requests === undefined ? {} : { requests: { ...requests } }),
    },
  };
}

function statusWithoutRun(input: ContainerStatusInput): ContainerStatus {
  const { container, previous } = input;
  if (input.restartsAll === true && previous?.containerID !== undefined) {
    const waiting = {
      reason: ALL_RESTARTING.reason,
      message: 'The container is removed because RestartAllContainers in place',
    };
    return {
      ...statusWithoutRun({ ...input, previous: undefined, waiting }),
      lastState: { terminated: { exitCode: LOST_EXIT_CODE, ...waiting } },
      restartCount: previous.restartCount + 1,
    };
  }
  const terminated = previous?.state?.running === undefined ? previous?.state?.terminated : LOST;
  const keeps =
    terminated !== undefined &&
    (input.isFinished ||
      (container.kind === 'init' ? input.isInitialized : !awaitsRestart(input, terminated.exitCode)));
  const { containerID, imageID = '', lastState, restartCount = 0 } = previous ?? {};
  return {
    name: container.spec.name,
    state: keeps ? { terminated } : { waiting: waitingState(input) },
    lastState: keeps || terminated === undefined ? { ...lastState } : { terminated },
    ready: keeps && container.kind === 'init' && terminated.exitCode === 0,
    // Count the coming restart now, because the new status no longer names the lost container.
    restartCount: restartCount + (keeps || containerID === undefined ? 0 : 1),
    image: container.spec.image ?? '',
    imageID: keeps ? imageID : '',
    ...(keeps && containerID !== undefined ? { containerID, ...resourcesOf(container, undefined) } : {}),
    ...(container.kind === 'ephemeral' ? {} : { started: false }),
    ...volumeMountsOf(input),
  };
}

/**
 * Returns the status of the container's volume mounts, including whether each read-only mount is recursively
 * read-only.
 */
function volumeMountsOf({
  container,
  hasRecursiveReadOnly = false,
}: ContainerStatusInput): Pick<ContainerStatus, 'volumeMounts'> {
  const { volumeMounts = [] } = container.spec;
  if (volumeMounts.length === 0) return {};
  return {
    volumeMounts: volumeMounts.map(({ name, mountPath, readOnly, recursiveReadOnly = 'Disabled' }) => ({
      name,
      mountPath,
      ...(readOnly === true
        ? {
            readOnly,
            recursiveReadOnly:
              hasRecursiveReadOnly && recursiveReadOnly !== 'Disabled' ? 'Enabled' : 'Disabled',
          }
        : {}),
    })),
  };
}

function waitingState({ waiting, pod }: ContainerStatusInput): ContainerState['waiting'] {
  const hasInitContainers = (pod.spec.initContainers ?? []).length > 0;
  return waiting ?? { reason: hasInitContainers ? 'PodInitializing' : 'ContainerCreating' };
}

function terminatedState(input: ContainerStatusInput, run: ContainerRecord): ContainerState {
  // The termination messages of a pod's containers are limited to 12 KiB in total.
  const length = Math.floor(MESSAGE_CHARS_MAX / podContainers(input.pod).length);
  const message = (input.terminationMessages.get(run.id) ?? run.error)?.slice(0, length);
  return {
    terminated: {
      exitCode: run.exitCode ?? 0,
      reason: terminatedReason(run, input.scheme),
      ...(message === undefined || message === '' ? {} : { message }),
      startedAt: rfc3339(run.startedAtMs ?? run.createdAtMs),
      finishedAt: rfc3339(run.finishedAtMs ?? run.createdAtMs),
      containerID: `${input.scheme}://${run.id}`,
    },
  };
}

/**
 * Returns the reason for a container's termination. Docker and CRI runtimes use different reasons for a
 * container that could not start.
 */
function terminatedReason(run: ContainerRecord, scheme: string): string {
  if (run.oomKilled === true) return 'OOMKilled';
  if (run.isLost === true) return 'Unknown';
  if (run.error !== undefined) return scheme === 'docker' ? 'ContainerCannotRun' : 'StartError';
  return run.exitCode === 0 ? 'Completed' : 'Error';
}

/**
 * Returns how the container's previous run ended, according to the last reported status. Used when the run is
 * not recorded anywhere else.
 */
function lastStateFromStatus(input: ContainerStatusInput, run: ContainerRecord): ContainerState | undefined {
  const { previous } = input;
  const terminated = previous?.state?.terminated;
  if (terminated !== undefined && terminated.containerID !== `${input.scheme}://${run.id}`) {
    return { terminated: { ...terminated } };
  }
  return previous?.lastState === undefined ? undefined : { ...previous.lastState };
}
