/**
 * What `kubectl get pods` prints about a pod. The Status column shows the phase, or a more specific reason: a
 * failed init container, a waiting or terminated container, or `Terminating`.
 */
import type { ContainerStateTerminated, ContainerStatus, Pod } from '../generated/types.ts';
import { timestampMs } from '../kinds/shared/age.ts';
import { isConditionTrue } from './conditions.ts';
import { isPodReady, isPodTerminal, isSidecar } from './pods.ts';

const NODE_UNREACHABLE = 'NodeLost';

export interface PodSummary {
  /** The Status column. */
  reason: string;
  containerCount: number;
  readyCount: number;
  restartCount: number;
  /** The time of the most recent termination of any restarted container, in ms. */
  lastRestartMs: number | undefined;
}

/**
 * Returns the Status column. This is normally `reason`, which is derived from the container states. A pod
 * that is being deleted may show `Terminating` or `Unknown` instead.
 */
function statusOf(pod: Pod, reason: string): string {
  if (pod.metadata.deletionTimestamp === undefined) return reason;
  if (pod.status?.reason === NODE_UNREACHABLE) return 'Unknown';
  return isPodTerminal(pod) ? reason : 'Terminating';
}

export function summarizePod(pod: Pod): PodSummary {
  const { status } = pod;
  const sidecars = new Set((pod.spec.initContainers ?? []).filter(isSidecar).map(({ name }) => name));
  const initial: PodSummary = {
    reason: firstReason(pod),
    containerCount: (pod.spec.containers ?? []).length + sidecars.size,
    readyCount: 0,
    restartCount: 0,
    lastRestartMs: undefined,
  };
  const started = summarizeInit(pod, sidecars, initial);
  const isInitialized = isConditionTrue(status?.conditions, 'Initialized');
  const summary =
    started.isInitializing && !isInitialized
      ? started.summary
      : summarizeRunning(pod, sidecars, started.summary);
  return { ...summary, reason: statusOf(pod, summary.reason) };
}

function firstReason({ status }: Pod): string {
  const isGated = status?.conditions?.some(
    (c) => c.type === 'PodScheduled' && c.reason === 'SchedulingGated',
  );
  if (isGated) return 'SchedulingGated';
  return status?.reason || status?.phase || '';
}

/**
 * Adds the init containers to the summary. They run sequentially, so the first incomplete init container
 * determines the pod's status.
 */
function summarizeInit(pod: Pod, sidecars: ReadonlySet<string>, summary: PodSummary) {
  for (const [index, container] of (pod.status?.initContainerStatuses ?? []).entries()) {
    countRestarts(summary, container);
    const terminated = container.state?.terminated;
    if (terminated !== undefined && terminated.exitCode === 0) continue;
    if (sidecars.has(container.name) && container.started === true) {
      if (container.ready) summary.readyCount += 1;
      continue;
    }
    const waiting = container.state?.waiting?.reason;
    if (terminated !== undefined) summary.reason = `Init:${endReason(terminated)}`;
    else if (waiting && waiting !== 'PodInitializing') summary.reason = `Init:${waiting}`;
    else summary.reason = `Init:${index}/${(pod.spec.initContainers ?? []).length}`;
    return { summary, isInitializing: true };
  }
  return { summary, isInitializing: false };
}

/**
 * Summarizes a pod that has finished initializing. From then on, only restarts of sidecars and regular
 * containers are counted.
 */
function summarizeRunning(pod: Pod, sidecars: ReadonlySet<string>, summary: PodSummary): PodSummary {
  const { status } = pod;
  summary.restartCount = 0;
  summary.lastRestartMs = undefined;
  for (const container of status?.initContainerStatuses ?? []) {
    if (sidecars.has(container.name)) countRestarts(summary, container);
  }
  let isAnyRunning = false;
  let failure = '';
  for (const container of (status?.containerStatuses ?? []).toReversed()) {
    countRestarts(summary, container);
    const { state } = container;
    if (state?.waiting?.reason) summary.reason = state.waiting.reason;
    else if (state?.terminated !== undefined) {
      summary.reason = endReason(state.terminated);
      if (state.terminated.exitCode !== 0) failure = summary.reason;
    } else if (container.ready && state?.running !== undefined) {
      isAnyRunning = true;
      summary.readyCount += 1;
    }
  }
  // Do not show the pod as Completed if another of its containers is still running or has failed.
  if (summary.reason === 'Completed') {
    if (isAnyRunning && isPodReady(pod)) summary.reason = 'Running';
    else if (failure !== '') summary.reason = failure;
    else if (isAnyRunning) summary.reason = 'NotReady';
  }
  return summary;
}

function countRestarts(summary: PodSummary, container: ContainerStatus): void {
  summary.restartCount += container.restartCount ?? 0;
  const endedMs = timestampMs(container.lastState?.terminated?.finishedAt);
  if (endedMs !== undefined) summary.lastRestartMs = Math.max(summary.lastRestartMs ?? 0, endedMs);
}

function endReason(terminated: ContainerStateTerminated): string {
  if (terminated.reason) return terminated.reason;
  return terminated.signal ? `Signal:${terminated.signal}` : `ExitCode:${terminated.exitCode}`;
}
