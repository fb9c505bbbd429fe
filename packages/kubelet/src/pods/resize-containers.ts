import { featuresToResize } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { featureRefusal } from '../core/declared-features.ts';
import { podCgroupSettings } from '../core/pod-cgroup.ts';
import { isResizeEvaluation } from '../core/pod-conditions.ts';
import {
  afterEarlierResizes,
  isLower,
  isResized,
  type ResourceChange,
  requestedAllocation,
  resizeMessage,
  resizeProblem,
  resourceChange,
} from '../core/resize.ts';
import { containerResources, limitOf } from '../core/resources.ts';
import type { ContainerRecord } from '../core/runtime.ts';
import { type ContainerSpec, newestByName, type PodSnapshot, podContainers } from '../core/types.ts';
import { hasExclusiveCpus } from '../optional/part.ts';
import type { VolumeResize } from '../volumes/memory-volumes.ts';
import { killContainer, type PassContext } from './carry-out.ts';
import { controlMemory } from './start-container.ts';

/** The retry interval for a deferred resize, which may fit once other pods have terminated. */
const RETRY_MS = 5_000;
/** How long the scheduler's evaluation of a deferred resize is valid, if nothing changes on the node. */
const EVALUATION_MS = 3 * 60_000;
/** The key under which retries are scheduled for resizing running containers. */
const RESIZE = 'resize';

/** Accepts or rejects the pod's requested resources. */
export function decideResize(context: PassContext): void {
  const { deps, podState, waker } = context;
  const wanted = podState.wantedResize;
  if (wanted === undefined) {
    podState.resizeProblem = undefined;
    podState.deferredAtMs = undefined;
    return;
  }
  const own = { pod: podState.pod, pendingResize: { wanted, deferredAtMs: podState.deferredAtMs } };
  const others = afterEarlierResizes(own, deps.workers.competingWith(wanted), deps.facts.allocatable);
  const infeasible =
    featureRefusal(featuresToResize(wanted.spec, podState.pod.spec), deps.facts.declaredFeatures)?.message ??
    deps.parts.flatMap((part) => part.resizeProblem?.(wanted, podState.pod) ?? [])[0];
  const problem =
    infeasible === undefined
      ? resizeProblem(wanted, others, deps.facts.allocatable)
      : ({ reason: 'Infeasible', message: infeasible } as const);
  if (problem !== undefined && problem.reason !== podState.resizeProblem?.reason) {
    deps.event(
      wanted,
      'Warning',
      `Resize${problem.reason}`,
      resizeMessage(problem.reason, wanted, problem.message),
    );
  }
  podState.resizeProblem = problem;
  podState.deferredAtMs =
    problem?.reason === 'Deferred' ? (podState.deferredAtMs ?? deps.clock.monotonic()) : undefined;
  renewEvaluation(context);
  if (problem !== undefined) {
    waker.after(RETRY_MS);
    return;
  }
  podState.allocate();
  deps.event(wanted, 'Normal', 'ResizeStarted', resizeMessage('started', wanted));
  // Clear the error and retry delay of any earlier resize.
  podState.resizing = undefined;
  waker.succeeded(RESIZE);
}

/**
 * Asks the scheduler to evaluate a deferred resize again, if the node's shortage has changed since the last
 * evaluation. Another pod may have taken the room that the scheduler made.
 */
function renewEvaluation({ deps: { clock, statuses }, podState }: PassContext): void {
  const { pod, resizeProblem: problem } = podState;
  if (problem?.reason !== 'Deferred' || pod.status?.conditions?.some(isResizeEvaluation) !== true) {
    podState.evaluation = undefined;
    return;
  }

  const { seenAtMs, shortage } = (podState.evaluation ??= {
    seenAtMs: clock.monotonic(),
    shortage: problem.message,
  });
  if (shortage === problem.message && clock.monotonic() - seenAtMs < EVALUATION_MS) return;
  podState.evaluation = undefined;
  statuses.dropEvaluation(pod.metadata.uid);
}

interface Change extends ResourceChange {
  readonly spec: ContainerSpec;
  readonly record: ContainerRecord;
}

/**
 * Applies the allocated resources to the pod and its running containers. Returns true if anything changed, in
 * which case the pod must be synced again.
 * Invariants
 *   RESIZE-1  the status shows resources only once they are in effect
 *   RESIZE-2  a memory limit is not lowered below the current usage
 */
export async function resizeContainers(context: PassContext, snapshot: PodSnapshot): Promise<boolean> {
  const { deps, podState, waker } = context;
  const { pod } = podState;
  const records = newestByName(snapshot.containers);
  const changes = podContainers(pod).flatMap(({ spec }): Change[] => {
    const record = records.get(spec.name);
    if (record?.state !== 'running') return [];
    const wanted = containerResources(pod, spec, deps.facts.size, hasExclusiveCpus(deps.parts, pod, spec));
    const change = resourceChange(spec, record, wanted, podState.applied.get(spec.name));
    return change === undefined ? [] : [{ spec, record, ...change }];
  });
  const resizesVolumes = deps.facts.gates.enabled('InPlacePodVerticalScalingMemoryBackedVolumes');
  const volumes = resizesVolumes ? await deps.volumes.resizes(pod) : [];
  if (changes.length + volumes.length === 0 && !isResized(pod, requestedAllocation(podState.appliedPod))) {
    podState.resizing = undefined;
    return false;
  }
  if (waker.isTooEarly(RESIZE)) return false;
  if (podState.resizing === undefined) {
    podState.resizing = {};
    podState.reportStatus(snapshot);
  }
  // Containers that must restart to be resized are stopped first, so that the next sync does not count their
  // memory usage.
  const restarts = changes.filter(({ needsRestart }) => needsRestart);
  for (const { record, spec } of restarts)
    await killContainer(context, { record, spec, reason: 'resized' }, snapshot);
  if (restarts.length === 0 && !(await resizeInPlace(context, changes, volumes))) {
    podState.reportStatus(snapshot);
    return false;
  }
  podState.snapshot = undefined;
  return true;
}

/**
 * Resizes containers without restarting them. Returns false if that fails, in which case it is retried later.
 */
async function resizeInPlace(
  context: PassContext,
  changes: readonly Change[],
  volumes: readonly VolumeResize[],
): Promise<boolean> {
  const { deps, podState, waker } = context;
  const { pod } = podState;
  const update = async () => {
    for (const { spec, record, resources } of changes) {
      await deps.runtime.updateContainerResources(record.id, resources);
      await controlMemory(deps, pod, spec, record.id);
      podState.applied.set(spec.name, spec.resources); // RESIZE-1
      podState.snapshot = undefined;
    }
  };
  try {
    await checkMemoryUsage(context, changes);
    // A volume must not be larger than the pod's memory limit at any time.
    for (const { apply } of volumes.filter(({ shrinks }) => shrinks)) await apply();
    await (deps.cgroups === undefined ? update() : deps.cgroups.resize(podState.appliedPod, pod, update));
    for (const { apply } of volumes.filter(({ shrinks }) => !shrinks)) await apply();
  } catch (error) {
    podState.resizing = { error: errorMessage(error) };
    deps.event(pod, 'Warning', 'ResizeError', resizeMessage('error', pod, errorMessage(error)));
    waker.failed(RESIZE);
    return false;
  }
  podState.appliedPod = pod;
  podState.resizing = undefined;
  waker.succeeded(RESIZE);
  deps.event(pod, 'Normal', 'ResizeCompleted', resizeMessage('completed', pod));
  return true;
}

/**
 * RESIZE-2: throws if a new memory limit is not above the current usage. cgroup v1 would reject such a limit,
 * and cgroup v2 would kill processes.
 */
async function checkMemoryUsage({ deps, podState }: PassContext, changes: readonly Change[]): Promise<void> {
  const problems: string[] = [];
  const check = (what: string, limit: number, usage = 0) => {
    if (usage >= limit)
      problems.push(`attempting to set ${what} memory limit (${limit}) below current usage (${usage})`);
  };
  const [before = 0, after = 0] = [podState.appliedPod, podState.pod].map(
    (pod) => podCgroupSettings(pod, deps.facts.size).memoryBytes,
  );
  if (isLower(after, before)) check('pod', after, await deps.cgroups?.memoryUsage(podState.pod));
  for (const { spec, record } of changes.filter(({ lowersMemory }) => lowersMemory)) {
    const stats = await deps.runtime.containerStats(record.id);
    check(`container "${spec.name}"`, limitOf(podState.pod, spec, 'memory'), stats?.memoryBytes);
  }
  if (problems.length === 0) return;
  throw new Error(
    `cannot decrease memory limits: ${problems.length > 1 ? `[${problems.join(', ')}]` : problems.join()}`,
  );
}
