/**
 * Carries out the plan from core/plan-pod.ts. `carryOut` waits for the pod's volumes, stops containers,
 * creates the sandbox, which holds the pod's network namespace, and starts containers.
 *
 * A step that fails is reported and tried again in a later pass. `mayStart` delays the restart of a container
 * that keeps exiting, which users see as `CrashLoopBackOff`.
 *
 * In Kubernetes: `SyncPod` and `doBackOff` in pkg/kubelet/kuberuntime/kuberuntime_manager.go.
 */
import { traced } from '@kubelab/client';
import { lacksCniPlugin } from '@kubelab/api';
import { counter, errorMessage } from '@kubelab/component-base';
import { goDuration } from '../core/backoff.ts';
import type { WaitingReason } from '../core/container-status.ts';
import type { KillAction, PodPlan, StartAction } from '../core/plan-pod.ts';
import { type ContainerRecord, RuntimeError } from '../core/runtime.ts';
import { GRACE_SECONDS_DEFAULT, type PodContainer, type PodSnapshot, sidecarNames } from '../core/types.ts';
import type { VolumePaths } from '../volumes/volume-manager.ts';
import { type PodDeps, podText } from './deps.ts';
import type { PodState } from './pod-state.ts';
import { runSandbox } from './run-sandbox.ts';
import {
  fetchEnvObjects,
  postStart,
  StartError,
  startContainer,
  type StartInput,
} from './start-container.ts';
import { stopContainer } from './stop-pod.ts';
import type { Waker } from './waker.ts';

/** The key under which retries are scheduled for work on the whole pod, as opposed to one container. */
const WHOLE_POD = '';
const NETWORK_RETRY_MS = 2000;
/** Upstream's log message for a pod that cannot be started, which administrators search for. */
export const SYNC_ERROR = 'Error syncing pod, skipping';
/** How often a crash loop is logged during a long back-off. */
const BACKOFF_LOG_MS = 60_000;
/** How long a crashed container is shown as terminated before its state changes to `CrashLoopBackOff`. */
const CRASH_SHOWN_MS = 2000;
/** A new sandbox is reported on its own if the first image takes longer than this. */
const SLOW_IMAGE_MS = 500;
/**
 * The pause after a `RestartAllContainers` restart. Such restarts have no back-off, so a pod that fails
 * immediately could otherwise overload the node.
 */
const RESTART_ALL_PAUSE_MS = 1000;

const USER_NAMESPACED = counter(
  'kubelet_started_user_namespaced_pods_total',
  'Attempts to start a pod with a user namespace.',
);
const USER_NAMESPACED_ERRORS = counter(
  'kubelet_started_user_namespaced_pods_errors_total',
  'Failed attempts to start a pod with a user namespace.',
);

/** What the steps of a pod worker's pass need. */
export interface PassContext {
  readonly deps: PodDeps;
  readonly podState: PodState;
  readonly waker: Waker;
}

/**
 * Carries out a plan in upstream's order: wait for the volumes, stop containers, create the sandbox, and
 * start containers. Returns true if a container was stopped or started, so that the next sync should follow
 * at once.
 */
export async function carryOut(context: PassContext, plan: PodPlan, before: PodSnapshot): Promise<boolean> {
  const { deps, podState, waker } = context;
  if (waker.isTooEarly(WHOLE_POD)) return false;
  if (mayLackNetwork(deps) && (await waitsForNetwork(context, plan))) return false;
  const volumes = await podState.unlessInterrupted(prepare(context));
  if (volumes === undefined) return false;
  deps.prober.addPod(podState.pod.metadata.uid);

  for (const kill of plan.kill) await killContainer(context, kill, before);
  const stopped = plan.kill.length > 0 ? await podState.readSnapshotAgain() : before;

  const metrics =
    plan.newSandbox !== undefined && podState.pod.spec.hostUsers === false ? deps.metrics : undefined;
  metrics?.add(USER_NAMESPACED, {});
  let snapshot = await sandboxFor(context, plan, stopped).catch((error: unknown) =>
    sandboxFailed(context, error),
  );
  if (snapshot === undefined) {
    metrics?.add(USER_NAMESPACED_ERRORS, {});
    return false;
  }
  podState.remember(snapshot);
  waker.succeeded(WHOLE_POD);

  let startedCount = 0;
  for (const action of plan.start) {
    if (podState.isInterrupted) return true;
    if (!mayStart(context, action)) continue;
    const input: StartInput | undefined = await podState.unlessInterrupted(
      startInput(context, action, snapshot, volumes),
    );
    const record: ContainerRecord | undefined = input && (await tryStart(context, input));
    if (record === undefined) continue;
    startedCount++;
    snapshot = { ...snapshot, containers: [record, ...snapshot.containers] };
    podState.remember(snapshot);
  }
  if (startedCount < plan.start.length && !podState.isDeletionRequested)
    metrics?.add(USER_NAMESPACED_ERRORS, {});
  await podState.readMessages(snapshot); // a short job may have exited already
  return startedCount + plan.kill.length > 0;
}

/** Prepares the pod's volumes and resource claims. Returns undefined if that fails. */
async function prepare(context: PassContext): Promise<VolumePaths | undefined> {
  const { deps, podState } = context;
  const paths = await traced(deps.clock, 'volumes', undefined, () => deps.volumes.setUp(podState.pod)).catch(
    (error: unknown) => podFailed(context, 'FailedMount', errorMessage(error)),
  );
  if (paths === undefined || podState.isInterrupted) return undefined;
  try {
    await Promise.all(deps.parts.map(async (part) => part.prepareClaims?.(podState.pod)));
    return paths;
  } catch (error) {
    const message = `Failed to prepare dynamic resources: ${errorMessage(error)}`;
    return podFailed(context, 'FailedPrepareDynamicResources', message);
  }
}

/** Fetches a container's image and the sources of its variables. `startContainer` reports their errors. */
async function startInput(
  { deps, podState }: PassContext,
  action: StartAction,
  snapshot: PodSnapshot,
  volumes: VolumePaths,
): Promise<StartInput> {
  const { pod, runtimeHandler } = podState;
  const { spec } = action.container;
  const image = traced(deps.clock, 'image', spec.image, () => deps.images.ensure(pod, spec));
  const slow = deps.clock.setTimer(SLOW_IMAGE_MS, () => {
    if (snapshot.containers.length === 0 && !podState.isInterrupted) podState.reportStatus(snapshot);
  });
  const objects = fetchEnvObjects(deps, pod, spec);
  // The caller awaits both again, and reports their errors.
  await Promise.allSettled([image.finally(() => slow.cancel()), objects]);
  return { pod, action, snapshot, volumes, image, objects, runtimeHandler };
}

/**
 * Kills and removes the containers in `runs` without a grace period or hooks. The sandbox and the volumes are
 * kept.
 */
export async function restartAll(
  { deps, podState, waker }: PassContext,
  runs: readonly ContainerRecord[],
  before: PodSnapshot,
): Promise<void> {
  podState.waiting.clear();
  podState.reportStatus(before);
  const running = runs.filter(({ state }) => state === 'running');
  for (const { name } of running)
    deps.event(podState.pod, 'Normal', 'Killing', `Stopping container ${name}`, name);
  await Promise.all(running.map(({ id }) => deps.runtime.stopContainer(id, 0)));
  deps.prober.stopPod(podState.pod.metadata.uid);
  await Promise.all(runs.map(({ id }) => deps.runtime.removeContainer(id)));
  podState.reportStatus(await podState.readSnapshotAgain());
  waker.retryAfter(WHOLE_POD, RESTART_ALL_PAUSE_MS);
}

/**
 * The built-in network rarely fails, so pods only ask the runtime about it once the node has reported a
 * problem.
 */
function mayLackNetwork({ reporter, usesCniPlugin }: PodDeps): boolean {
  return usesCniPlugin || lacksCniPlugin(reporter.node?.status?.conditions);
}

/**
 * Returns true and schedules a retry if the pod must wait for the CNI plugin. As in upstream, only
 * host-network pods start before the plugin is ready, since the plugin itself runs in such a pod.
 */
async function waitsForNetwork({ deps, podState, waker }: PassContext, plan: PodPlan): Promise<boolean> {
  if (plan.newSandbox === undefined || podState.pod.spec.hostNetwork === true) return false;
  const problem = await deps.runtime.networkProblem?.();
  if (problem === undefined) return false;
  const message = `network is not ready: ${problem}`;
  deps.event(podState.pod, 'Warning', 'NetworkNotReady', message);
  logSyncError(deps, podState, message);
  waker.retryAfter(WHOLE_POD, NETWORK_RETRY_MS);
  return true;
}

async function sandboxFor(
  { deps, podState }: PassContext,
  plan: PodPlan,
  before: PodSnapshot,
): Promise<PodSnapshot> {
  podState.runtimeHandler ??= await handlerOf(deps, podState);
  if (plan.newSandbox === undefined) return before;
  const settings = { attempt: plan.newSandbox.attempt, runtimeHandler: podState.runtimeHandler };
  return traced(deps.clock, 'sandbox', undefined, () => runSandbox(deps, podState.pod, before, settings));
}

/** Returns the runtime handler of the pod's RuntimeClass. */
async function handlerOf({ objects }: PodDeps, podState: PodState): Promise<string | undefined> {
  const { runtimeClassName } = podState.pod.spec;
  if (runtimeClassName === undefined || runtimeClassName === '') return undefined;
  const found = await objects.runtimeClass(runtimeClassName);
  if (found === undefined) throw new Error(`RuntimeClass "${runtimeClassName}" not found`);
  return found.handler;
}

function sandboxFailed({ deps, podState, waker }: PassContext, error: unknown): undefined {
  if (error instanceof RuntimeError && error.reason === 'down') throw error;
  const message = `Failed to create pod sandbox: ${errorMessage(error)}`;
  deps.event(podState.pod, 'Warning', 'FailedCreatePodSandBox', message);
  const failure = { reason: 'CreatePodSandboxError', message };
  logSyncError(deps, podState, actionError('CreatePodSandbox', podText(podState.pod), failure));
  podState.snapshot = undefined;
  waker.failed(WHOLE_POD);
}

function podFailed({ deps, podState, waker }: PassContext, reason: string, message: string): undefined {
  if (podState.isDeletionRequested) return;
  deps.event(podState.pod, 'Warning', reason, message);
  logSyncError(deps, podState, message);
  waker.failed(WHOLE_POD);
}

function logSyncError({ log }: PodDeps, { pod: { metadata } }: PodState, err: string): void {
  log.warn(SYNC_ERROR, { pod: metadata.name, namespace: metadata.namespace, podUID: metadata.uid, err });
}

/** Describes a failed step of a sync in upstream's format. */
function actionError(action: string, target: string, { reason, message = '' }: WaitingReason): string {
  return `failed to "${action}" for "${target}" with ${reason}: "${message}"`;
}

export async function killContainer(
  { deps, podState }: PassContext,
  { record, spec, reason, restarts }: KillAction,
  snapshot: PodSnapshot,
): Promise<void> {
  const why = {
    changed: 'definition changed',
    resized: 'resize requires restart',
    liveness: 'failed liveness probe',
    startup: 'failed startup probe',
  }[reason];
  const message =
    reason !== 'resized' && sidecarNames(podState.pod).has(spec.name)
      ? `Init container ${spec.name} ${why}`
      : `Container ${spec.name} ${why}${restarts === true ? ', will be restarted' : ''}`;
  const probes = { liveness: spec.livenessProbe, startup: spec.startupProbe };
  const probe = reason === 'liveness' || reason === 'startup' ? probes[reason] : undefined;
  if (reason === 'resized') podState.replaced.add(record.id);
  const grace =
    probe?.terminationGracePeriodSeconds ??
    podState.pod.spec.terminationGracePeriodSeconds ??
    GRACE_SECONDS_DEFAULT;
  podState.killing.add(record.id);
  try {
    await stopContainer(deps, podState.pod, record, grace, snapshot.sandboxes[0]?.ip ?? '', { message });
  } finally {
    podState.killing.delete(record.id);
  }
}

/** The key of a container's delays. A new image or new resources may be the fix, so they end the back-off. */
function retryKey({ pod }: PodState, { spec: { name, image, resources } }: PodContainer): string {
  return `${pod.metadata.uid}/${JSON.stringify([name, image, resources])}`;
}

/** Returns false while a container that keeps failing is in back-off. */
function mayStart({ deps, podState, waker }: PassContext, { container, lastRun }: StartAction): boolean {
  const { backoff, clock, event } = deps;
  const { name } = container.spec;
  const key = retryKey(podState, container);
  if (waker.isTooEarly(key)) return false;
  if (lastRun?.finishedAtMs === undefined || podState.replaced.has(lastRun.id)) return true;
  const remainingMs = backoff.remainingMs(key, lastRun.finishedAtMs, clock.now());
  if (remainingMs === 0) {
    backoff.next(key, lastRun.finishedAtMs, clock.now());
    return true;
  }
  const shownMs = lastRun.finishedAtMs + CRASH_SHOWN_MS - clock.now();
  if (shownMs > 0) {
    waker.after(shownMs);
    return false;
  }
  const text = podText(podState.pod);
  if (podState.waiting.get(name)?.reason !== 'CrashLoopBackOff') {
    const message = `Back-off restarting failed container ${name} in pod ${text}`;
    event(podState.pod, 'Warning', 'BackOff', message, name);
  }
  const delay = goDuration(backoff.delayMs(key));
  const looping = {
    reason: 'CrashLoopBackOff',
    message: `back-off ${delay} restarting failed container=${name} pod=${text}`,
  };
  podState.waiting.set(name, looping);
  logSyncError(deps, podState, actionError('StartContainer', name, looping));
  waker.after(Math.min(remainingMs, BACKOFF_LOG_MS));
  return false;
}

async function tryStart(
  { deps, podState, waker }: PassContext,
  input: StartInput,
): Promise<ContainerRecord | undefined> {
  const { name, resources } = input.action.container.spec;
  const key = retryKey(podState, input.action.container);
  podState.applied.set(name, resources);
  try {
    // Container starts have priority over sandbox creation, so that pods that already have a sandbox finish
    // starting first.
    const record = await traced(deps.clock, 'container', name, () =>
      deps.starts.run(() => startContainer(deps, input), true),
    );
    // Hooks have no timeout, so stop waiting for the hook if the pod is deleted.
    await podState.unlessInterrupted(postStart(deps, input, record));
    podState.waiting.delete(name);
    waker.succeeded(key);
    return record;
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    podState.waiting.set(name, error.waiting);
    logSyncError(deps, podState, actionError('StartContainer', name, error.waiting));
    // The container was created and then failed. The next pass sees that it has exited, and applies the crash
    // loop back-off.
    if (error.leavesContainer) {
      podState.snapshot = undefined;
      waker.after(0);
    } else {
      if (error.retryAfterMs === undefined) waker.failed(key);
      else waker.retryAfter(key, error.retryAfterMs);
    }
    return undefined;
  }
}
