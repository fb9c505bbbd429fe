/**
 * Plans the next actions for a pod, from its spec and the state of its containers. Upstream: `computePodActions` of kuberuntime.
 * Invariants
 *   POD-1  regular containers start only after all init containers have succeeded, in order
 *   POD-2  a running container that matches its spec is never stopped, unless a restart rule restarts all containers
 *   POD-3  nothing starts in a pod that is being deleted or has ended
 */
import { isSidecar } from '@kubelab/api';
import { assert } from '@kubelab/component-base';
import type { ContainerRecord, PodSandbox } from '../runtime/types.ts';
import { type Ended, initRestartsAfter, runsToRestart, shouldRestart } from './restart-policy.ts';
import {
  containerStatusesOf,
  type ContainerSpec,
  initContainers,
  newestByName,
  type PodContainer,
  type PodObject,
  type PodRuntime,
  type PodStatus,
  podContainers,
} from './types.ts';
import { containerHash } from './names.ts';
import type { DeepReadonly } from '@kubelab/client';

export interface ProbeResults {
  /** The result of the startup probe. A container without a startup probe counts as `passed`. */
  startup(containerId: string): 'pending' | 'passed' | 'failed';
  liveness(containerId: string): 'passed' | 'failed';
  isReady(containerId: string): boolean;
}

export interface PlanInput {
  readonly pod: PodObject;
  readonly runtime: PodRuntime;
  readonly probes: ProbeResults;
  /** The last known status, for containers that no longer exist in the runtime. */
  readonly previous: DeepReadonly<PodStatus> | undefined;
  /** The IDs of the containers that were stopped because their spec changed. They are replaced regardless of the restart policy. */
  readonly replaced?: ReadonlySet<string>;
}

export type KillReason = 'changed' | 'resized' | 'liveness' | 'startup';

export interface KillAction {
  readonly record: ContainerRecord;
  readonly spec: ContainerSpec;
  readonly reason: KillReason;
}

export interface StartAction {
  readonly container: PodContainer;
  readonly attempt: number;
  /** The previous run, if there was one. The back-off is measured from when that run ended. */
  readonly lastRun: ContainerRecord | undefined;
}

export interface PodPlan {
  /** All containers have exited and none is to be restarted, so the rest of the pod can be stopped. */
  readonly isFinished: boolean;
  /** Set if the pod has no working sandbox. The old sandboxes are removed, and a new one is created with this attempt number. */
  readonly newSandbox: { readonly attempt: number } | undefined;
  readonly kill: readonly KillAction[];
  /** The containers to start, in order. */
  readonly start: readonly StartAction[];
  /**
   * The container instances to remove because a `RestartAllContainers` rule has matched. The next plan then starts again from the first
   * init container.
   */
  readonly restartAll?: readonly ContainerRecord[];
}

const nothing: PodPlan = { isFinished: false, newSandbox: undefined, kill: [], start: [] };

export function planPod(input: PlanInput): PodPlan {
  if (input.pod.metadata.deletionTimestamp !== undefined) return nothing; // POD-3
  const restartAll = runsToRestart(input.pod, input.runtime.containers, input.previous);
  if (restartAll !== undefined) return { ...nothing, restartAll };
  const sandbox = input.runtime.sandboxes[0];
  return sandbox?.isReady === true ? planInSandbox(input, sandbox) : planNewSandbox(input, sandbox);
}

function planNewSandbox(input: PlanInput, dead: PodSandbox | undefined): PodPlan {
  const { pod, runtime } = input;
  const newest = newestByName(runtime.containers);
  const toRun = pod.spec.containers.filter((spec) => {
    const ended = newest.get(spec.name) ?? endedBefore(input, spec.name);
    return ended === undefined || shouldRestart(pod, spec, ended);
  });
  if (toRun.length === 0) return { ...nothing, isFinished: true };
  const [first] = initContainers(pod);
  const start = (first === undefined ? toRun.map(regular) : [first]).map((container) =>
    startOf(input, container, newest),
  );
  return { ...nothing, newSandbox: { attempt: dead === undefined ? 0 : dead.attempt + 1 }, start };
}

function planInSandbox(input: PlanInput, sandbox: PodSandbox): PodPlan {
  const { pod, runtime, probes } = input;
  const records = newestByName(runtime.containers.filter((record) => record.sandboxId === sandbox.id));
  const init = planInit(input, records);
  if (init.hasFailed) return { ...nothing, isFinished: true };
  const kill = [...init.kill];
  const start = [...init.start];
  let runningCount = 0;
  // #region containers
  for (const spec of pod.spec.containers) {
    const record = records.get(spec.name);
    if (record?.state === 'running') {
      const reason = killReason(spec, record, probes);
      if (reason !== undefined) kill.push({ record, spec, reason });
      runningCount++;
    } else if (init.isDone && mayRun(input, spec, record)) {
      start.push(startOf(input, regular(spec), records));
    }
  }
  // #endregion
  if (init.isDone && runningCount === 0 && !start.some(({ container }) => container.kind === 'regular')) {
    return { ...nothing, isFinished: true };
  }
  // Ephemeral containers may run beside init containers.
  for (const { spec, kind } of podContainers(pod)) {
    if (kind === 'ephemeral' && !records.has(spec.name)) start.push(startOf(input, { spec, kind }, records));
  }
  const isEarly = start.some(({ container }) => container.kind === 'regular') && !init.isDone;
  assert(!isEarly, 'POD-1');
  const touched = new Set(kill.map(({ record }) => record.name));
  assert(
    start.every(({ container }) => records.get(container.spec.name)?.state !== 'running'),
    'POD-2',
    [...touched].join(),
  );
  return { isFinished: false, newSandbox: undefined, kill, start };
}

function mayRun(input: PlanInput, spec: ContainerSpec, record: ContainerRecord | undefined): boolean {
  return (
    record === undefined || input.replaced?.has(record.id) === true || shouldRestart(input.pod, spec, record)
  );
}

interface InitPlan {
  /** Whether regular containers may start. */
  readonly isDone: boolean;
  readonly hasFailed: boolean;
  readonly kill: readonly KillAction[];
  readonly start: readonly StartAction[];
}

function planInit(input: PlanInput, records: ReadonlyMap<string, ContainerRecord>): InitPlan {
  const { pod, probes } = input;
  const kill: KillAction[] = [];
  const start: StartAction[] = [];
  // Once a regular container was created, init containers have completed, and only sidecars are restarted.
  const hasPassed = pod.spec.containers.some((spec) => records.has(spec.name));
  for (const spec of pod.spec.initContainers ?? []) {
    const record = records.get(spec.name);
    if (isSidecar(spec)) {
      const container: PodContainer = { spec, kind: 'sidecar' };
      if (record?.state !== 'running') {
        start.push(startOf(input, container, records));
        if (!hasPassed) return { isDone: false, hasFailed: false, kill, start };
        continue;
      }
      const reason = killReason(spec, record, probes);
      if (reason !== undefined) kill.push({ record, spec, reason });
      if (!hasPassed && probes.startup(record.id) !== 'passed') {
        return { isDone: false, hasFailed: false, kill, start };
      }
    } else if (!hasPassed) {
      const hasSucceeded = record?.state === 'exited' && record.exitCode === 0;
      if (hasSucceeded) continue;
      if (record?.state === 'exited' && !initRestartsAfter(pod, spec, record.exitCode ?? 0)) {
        return { isDone: false, hasFailed: true, kill, start };
      }
      if (record?.state !== 'running') start.push(startOf(input, { spec, kind: 'init' }, records));
      return { isDone: false, hasFailed: false, kill, start };
    }
  }
  return { isDone: true, hasFailed: false, kill, start };
}

function killReason(
  spec: ContainerSpec,
  record: ContainerRecord,
  probes: ProbeResults,
): KillReason | undefined {
  if (record.hash !== containerHash(spec)) return 'changed';
  if (probes.liveness(record.id) === 'failed') return 'liveness';
  return probes.startup(record.id) === 'failed' ? 'startup' : undefined;
}

/** Returns the container's termination state from the last status, for when the runtime no longer has the container. */
function endedBefore({ previous }: PlanInput, name: string): Ended | undefined {
  const status = previous?.containerStatuses?.find((entry) => entry.name === name);
  const terminated = status?.state?.terminated;
  return terminated === undefined ? undefined : { state: 'exited', exitCode: terminated.exitCode };
}

function regular(spec: ContainerSpec): PodContainer {
  return { spec, kind: 'regular' };
}

function startOf(
  input: PlanInput,
  container: PodContainer,
  records: ReadonlyMap<string, ContainerRecord>,
): StartAction {
  const { name } = container.spec;
  const lastRun = records.get(name);
  const reported = containerStatusesOf(input.previous).find((status) => status.name === name);
  // If the status contains a container ID, that container counts as a start attempt, even if the runtime no longer has it.
  const reportedAttempt = (reported?.restartCount ?? 0) - (reported?.containerID === undefined ? 1 : 0);
  const oldAttempt = input.runtime.containers
    .filter((record) => record.name === name)
    .reduce((max, record) => Math.max(max, record.attempt), -1);
  return { container, lastRun, attempt: Math.max(oldAttempt, reportedAttempt) + 1 };
}
