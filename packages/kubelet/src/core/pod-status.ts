/**
 * Derives a pod's status from the state of its containers and probes: the phase, such as Running, the
 * conditions, such as Ready, and the status of each container. Start reading at `podStatus`. Nothing here
 * does I/O.
 *
 * In Kubernetes: `generateAPIPodStatus` and `getPhase` in pkg/kubelet/kubelet_pods.go, and the conditions in
 * pkg/kubelet/status/generate.go.
 *
 * Invariants
 *   STATUS-1  a pod never leaves a terminal phase
 *   STATUS-2  a condition's transition time changes only together with its status
 *   STATUS-6  a pod enters a terminal phase only after all of its containers have stopped
 */
import { getCondition, isPodTerminal, podRequests, quantityOf } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import type { Refusal } from './admission.ts';
import { containerStatus, LOST, type WaitingReason } from './container-status.ts';
import type { ProbeResults } from './plan-pod.ts';
import { podConditions } from './pod-conditions.ts';
import type { Allocation, ResizeProblem, Resources } from './resize.ts';
import { ALL_RESTARTING, initRestartsAfter, restartsAfter, runsToRestart } from './restart-policy.ts';
import type { ContainerRecord, PodSandbox } from './runtime.ts';
import {
  type ContainerStatus,
  containerStatusesOf,
  initContainers,
  type PodObject,
  type PodSnapshot,
  type PodStatus,
  podContainers,
  sidecarNames,
} from './types.ts';

export interface PodStatusInput {
  readonly pod: PodObject;
  readonly snapshot: PodSnapshot;
  readonly probes: ProbeResults;
  /** The newest known status: the last one that this kubelet computed, or else the one in the API. */
  readonly previous: DeepReadonly<PodStatus> | undefined;
  readonly waiting: ReadonlyMap<string, WaitingReason>;
  readonly terminationMessages: ReadonlyMap<string, string>;
  readonly nowMs: number;
  readonly hostIp: string;
  /** All addresses of the node. The default is just `hostIp`. */
  readonly hostIps?: readonly string[] | undefined;
  readonly qosClass: string;
  readonly scheme: string;
  /** Whether the pod's runtime handler supports recursive read-only mounts. */
  readonly hasRecursiveReadOnly?: boolean | undefined;
  /** The feature gate `ContainerStopSignals`. */
  readonly hasStopSignals?: boolean;
  /** True if all containers of the pod were stopped. */
  readonly isFinished: boolean;
  /** Set if the kubelet failed the pod: it was rejected or evicted, or exceeded its deadline. */
  readonly failure: Refusal | undefined;
  /**
   * The container instances that were stopped for a resize. Their exit never makes the pod Succeeded or
   * Failed, whatever its restart policy.
   */
  readonly replaced?: ReadonlySet<string>;
  readonly resizeProblem?: ResizeProblem | undefined;
  readonly resizing?: { readonly error?: string } | undefined;
  /** The pod-level resources that are in effect, if the pod sets any. */
  readonly appliedResources?: Resources;
  /** The resources that are in effect for each running container. */
  readonly applied?: Allocation | undefined;
}

export function podStatus(input: PodStatusInput): PodStatus {
  const { pod, snapshot, previous } = input;
  const sandbox = snapshot.sandboxes[0];
  // After a restart of the node, runs in the previous sandbox no longer count, and init containers run again.
  const current = snapshot.containers.filter(
    (record) => sandbox === undefined || record.sandboxId === sandbox.id,
  );
  const isInitialized = initialized(pod, current, input.probes);
  const toRestart = input.isFinished ? undefined : runsToRestart(pod, snapshot.containers, previous);
  const isRestarting = (toRestart ?? []).length > 0;
  const statuses = podContainers(pod).map((container) => ({
    kind: container.kind,
    status: containerStatus({
      ...input,
      container,
      isInitialized,
      restartsAll: toRestart !== undefined && container.kind !== 'ephemeral',
      runs: runsOf(snapshot.containers, container.spec.name),
      waiting: input.waiting.get(container.spec.name),
      previous: containerStatusesOf(previous).find(({ name }) => name === container.spec.name),
    }),
  }));
  const containerStatuses = statuses.filter(({ kind }) => kind === 'regular').map(({ status }) => status);
  const initContainerStatuses = statuses
    .filter(({ kind }) => kind === 'init' || kind === 'sidecar')
    .map(({ status }) => status);
  const ephemeral = statuses.filter(({ kind }) => kind === 'ephemeral').map(({ status }) => status);
  const derived = phaseOf(input, containerStatuses, initContainerStatuses, isRestarting);
  const hostIps = input.hostIps ?? [input.hostIp];
  const ips = pod.spec.hostNetwork === true ? hostIps : addressesOf(sandbox);
  const ip = ips[0] ?? '';
  const isOver = input.isFinished || isPodTerminal({ status: previous });
  const keepsIps = isOver || current.some(({ state }) => state === 'running');
  const podIps = ip === '' && keepsIps ? (previous?.podIPs ?? []).map((entry) => entry.ip) : ips;
  const { generation } = pod.metadata;
  // Omit the container statuses of a rejected pod, because kubectl would show a container's reason instead of
  // the pod's.
  const isRefused =
    input.failure !== undefined && sandbox === undefined && containerStatusesOf(previous).length === 0;
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    phase: reportedPhase(input, derived),
    ...failureOf(input),
    conditions: podConditions({
      pod,
      phase: derived,
      initContainerStatuses,
      containerStatuses,
      isInitialized,
      isRestarting,
      sandboxProblem: sandboxProblem(sandbox, ip),
      previous: previous?.conditions ?? [],
      resizeProblem: input.resizeProblem,
      resizing: input.resizing,
      disruption:
        input.isFinished && input.failure?.isDisruption === true ? input.failure.message : undefined,
      now: rfc3339(input.nowMs),
    }),
    hostIP: input.hostIp,
    hostIPs: hostIps.map((address) => ({ ip: address })),
    ...(podIps.length === 0 ? {} : { podIP: podIps[0], podIPs: podIps.map((address) => ({ ip: address })) }),
    startTime: previous?.startTime ?? rfc3339(input.nowMs),
    ...(isRefused ? {} : statusLists(input, initContainerStatuses, containerStatuses, ephemeral)),
    qosClass: input.qosClass,
    ...wholePodResources(input),
  };
}

function sandboxProblem(sandbox: PodSandbox | undefined, ip: string): string | undefined {
  if (sandbox === undefined) return 'no pod sandbox exists';
  if (!sandbox.isReady) return 'pod sandbox is not ready';
  return ip === '' ? 'pod sandbox has no IP address' : undefined;
}

/**
 * Returns the lists of container statuses. In a finished pod, every container whose turn had come is reported
 * as terminated, even if it never ran. Upstream: `TerminatePod`.
 */
function statusLists(
  { isFinished, previous }: PodStatusInput,
  init: readonly ContainerStatus[],
  regular: readonly ContainerStatus[],
  ephemeral: readonly ContainerStatus[],
): Partial<PodStatus> {
  const end = (status: ContainerStatus, hadTurn: boolean) =>
    isFinished && hadTurn && status.state?.terminated === undefined
      ? { ...status, state: { terminated: LOST } }
      : status;
  const reached = Math.max(0, init.findLastIndex(hasRun));
  const wasInitialized =
    init.length === 0 ||
    regular.some(hasRun) ||
    getCondition(previous?.conditions, 'Initialized')?.status === 'True';
  const byName = (a: ContainerStatus, b: ContainerStatus) => (a.name < b.name ? -1 : 1);
  return {
    ...(init.length > 0 && { initContainerStatuses: init.map((one, index) => end(one, index <= reached)) }),
    containerStatuses: regular.map((one) => end(one, wasInitialized)).toSorted(byName),
    ...(ephemeral.length > 0 && {
      ephemeralContainerStatuses: ephemeral.map((one) => end(one, hasRun(one))).toSorted(byName),
    }),
  };
}

function wholePodResources({ pod, appliedResources }: PodStatusInput): Partial<PodStatus> {
  const totals = Object.entries(podRequests(pod)).map(
    ([name, amount]) => [name, quantityOf(name, amount)] as const,
  );
  // Pod-level requests are reported exactly as written in the spec, unless the pod has an overhead that must
  // be added to them.
  const own = pod.spec.overhead === undefined ? pod.spec.resources?.requests : undefined;
  const { requests, limits } = appliedResources ?? {};
  return {
    ...(totals.length === 0 ? {} : { allocatedResources: { ...Object.fromEntries(totals), ...own } }),
    ...(appliedResources === undefined ? {} : { resources: { requests, limits } }),
  };
}

/**
 * Returns a sandbox's IP addresses, with the cluster's primary IP family first. The list is empty until the
 * sandbox has an address.
 */
export function addressesOf(sandbox: Pick<PodSandbox, 'ip' | 'moreIps'> | undefined): readonly string[] {
  return sandbox === undefined || sandbox.ip === '' ? [] : [sandbox.ip, ...(sandbox.moreIps ?? [])];
}

export function runsOf(containers: readonly ContainerRecord[], name: string): ContainerRecord[] {
  return containers.filter((record) => record.name === name).toSorted((a, b) => b.attempt - a.attempt);
}

function initialized(pod: PodObject, containers: readonly ContainerRecord[], probes: ProbeResults): boolean {
  if (pod.spec.containers.some((spec) => containers.some((record) => record.name === spec.name))) return true;
  return initContainers(pod).every(({ spec, kind }) => {
    const run = runsOf(containers, spec.name)[0];
    if (run === undefined) return false;
    return kind === 'sidecar'
      ? run.state === 'running' && probes.startup(run.id) === 'passed'
      : run.state === 'exited' && run.exitCode === 0;
  });
}

function failureOf({ failure, isFinished, previous }: PodStatusInput): { reason?: string; message?: string } {
  if (isFinished && failure !== undefined) return { reason: failure.reason, message: failure.message };
  if (!isPodTerminal({ status: previous })) return {};
  return {
    ...(previous?.reason === undefined ? {} : { reason: previous.reason }),
    ...(previous?.message === undefined ? {} : { message: previous.message }),
  };
}

/** STATUS-6: controllers and the scheduler take a terminal phase to mean that the pod uses no resources. */
function reportedPhase({ isFinished, previous }: PodStatusInput, phase: string): string {
  if (isPodTerminal({ status: { phase } })) return isFinished ? phase : (previous?.phase ?? 'Pending');
  return isFinished ? 'Failed' : phase;
}

/** Returns the phase that follows from the containers' states. The reasons of conditions are based on it. */
function phaseOf(
  input: PodStatusInput,
  regular: readonly ContainerStatus[],
  init: readonly ContainerStatus[],
  isRestarting: boolean,
): string {
  const { failure, pod, previous } = input;
  if (isPodTerminal({ status: previous })) return previous?.phase ?? 'Failed'; // STATUS-1
  const outcome = regular.every(({ state }) => state?.terminated?.exitCode === 0) ? 'Succeeded' : 'Failed';
  if (failure?.reason === 'DeadlineExceeded') return 'Failed';
  // A pod that the kubelet has stopped fails, even if its containers exit with 0.
  if (failure !== undefined && input.isFinished) return 'Failed';
  const specs = new Map(podContainers(pod).map(({ spec }) => [spec.name, spec]));
  const endsForGood = (status: ContainerStatus, restarts: typeof restartsAfter) => {
    const spec = specs.get(status.name);
    const isReplaced = input.replaced?.has(status.containerID?.split('://')[1] ?? '') === true;
    if (isRestarting || isReplaced || wasRemoved(status)) return false;
    return spec === undefined || !restarts(pod, spec, lastEnd(status)?.exitCode ?? 0);
  };
  const sidecars = sidecarNames(pod);
  const plainInit = init.filter((status) => !sidecars.has(status.name));
  const initFailed = plainInit.some(
    (status) => (lastEnd(status)?.exitCode ?? 0) !== 0 && endsForGood(status, initRestartsAfter),
  );
  if (initFailed) return 'Failed';
  const isRunning = ({ state }: ContainerStatus) => state?.running !== undefined;
  if (!regular.every(hasRun)) return 'Pending';
  if (input.isFinished) return outcome;
  // Init containers run again after the node or all containers have restarted.
  if (plainInit.some(isRunning)) return 'Pending';
  const continues =
    init.some(isRunning) || regular.some((one) => isRunning(one) || !endsForGood(one, restartsAfter));
  return continues ? 'Running' : outcome;
}

/** Returns the container's termination state, or its last termination state if it is waiting to restart. */
function lastEnd(status: ContainerStatus) {
  return (
    status.state?.terminated ??
    (status.state?.waiting === undefined ? undefined : status.lastState?.terminated)
  );
}

function hasRun(status: ContainerStatus): boolean {
  return (status.state?.running ?? lastEnd(status)) !== undefined;
}

function wasRemoved(status: ContainerStatus): boolean {
  return lastEnd(status)?.reason === ALL_RESTARTING.reason;
}
