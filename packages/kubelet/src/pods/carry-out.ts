import { traced } from '@kubelab/client';
import { lacksCniPlugin } from '@kubelab/api';
import { counter, errorMessage } from '@kubelab/component-base';
import { goDuration } from '../core/backoff.ts';
import type { WaitingReason } from '../core/container-status.ts';
import type { KillAction, PodPlan, StartAction } from '../core/plan-pod.ts';
import { type ContainerRecord, RuntimeError } from '../core/runtime.ts';
import { GRACE_SECONDS_DEFAULT, type PodContainer, type PodRuntime, sidecarNames } from '../core/types.ts';
import type { VolumePaths } from '../volumes/volume-manager.ts';
import { type PodDeps, podText } from './deps.ts';
import type { PodView } from './pod-view.ts';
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
 * The pause after a `RestartAllContainers` restart. Such restarts have no back-off, so a pod that fails immediately could otherwise
 * overload the node.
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

export interface Worker {
  readonly deps: PodDeps;
  readonly view: PodView;
  readonly waker: Waker;
}

/**
 * Carries out a plan in upstream's order: wait for the volumes, stop containers, create the sandbox, and start
 * containers. Returns true if a container was stopped or started, so that the next sync should follow at once.
 */
export async function carryOut(worker: Worker, plan: PodPlan, before: PodRuntime): Promise<boolean> {
  const { deps, view, waker } = worker;
  if (waker.isTooEarly(WHOLE_POD)) return false;
  if (mayLackNetwork(deps) && (await waitsForNetwork(worker, plan))) return false;
  const volumes = await view.unlessEnding(prepare(worker));
  if (volumes === undefined) return false;
  deps.prober.addPod(view.pod.metadata.uid);

  for (const kill of plan.kill) await killContainer(worker, kill, before);
  const stopped = plan.kill.length > 0 ? await view.readRuntimeAgain() : before;

  const metrics =
    plan.newSandbox !== undefined && view.pod.spec.hostUsers === false ? deps.metrics : undefined;
  metrics?.add(USER_NAMESPACED, {});
  let runtime = await sandboxFor(worker, plan, stopped).catch((error: unknown) =>
    sandboxFailed(worker, error),
  );
  if (runtime === undefined) {
    metrics?.add(USER_NAMESPACED_ERRORS, {});
    return false;
  }
  view.remember(runtime);
  waker.succeeded(WHOLE_POD);

  let startedCount = 0;
  for (const action of plan.start) {
    if (view.isEnding || view.failure !== undefined) return true;
    if (!mayStart(worker, action)) continue;
    const input: StartInput | undefined = await view.unlessEnding(
      startInput(worker, action, runtime, volumes),
    );
    const record: ContainerRecord | undefined = input && (await tryStart(worker, input));
    if (record === undefined) continue;
    startedCount++;
    runtime = { ...runtime, containers: [record, ...runtime.containers] };
    view.remember(runtime);
  }
  if (startedCount < plan.start.length && !view.isEnding) metrics?.add(USER_NAMESPACED_ERRORS, {});
  await view.readMessages(runtime); // a short job may have exited already
  return startedCount + plan.kill.length > 0;
}

/** Prepares the pod's volumes and resource claims. Returns undefined if that fails. */
async function prepare(worker: Worker): Promise<VolumePaths | undefined> {
  const { deps, view } = worker;
  const paths = await traced(deps.clock, 'volumes', undefined, () => deps.volumes.setUp(view.pod)).catch(
    (error: unknown) => podFailed(worker, 'FailedMount', errorMessage(error)),
  );
  if (paths === undefined || view.isEnding || view.failure !== undefined) return undefined;
  try {
    await Promise.all(deps.parts.map(async (part) => part.prepareClaims?.(view.pod)));
    return paths;
  } catch (error) {
    const message = `Failed to prepare dynamic resources: ${errorMessage(error)}`;
    return podFailed(worker, 'FailedPrepareDynamicResources', message);
  }
}

/** Fetches a container's image and the sources of its variables. `startContainer` reports their errors. */
async function startInput(
  { deps, view }: Worker,
  action: StartAction,
  runtime: PodRuntime,
  volumes: VolumePaths,
): Promise<StartInput> {
  const { pod, runtimeHandler } = view;
  const { spec } = action.container;
  const image = traced(deps.clock, 'image', spec.image, () => deps.images.ensure(pod, spec));
  const slow = deps.clock.setTimer(SLOW_IMAGE_MS, () => {
    if (runtime.containers.length === 0 && !view.isEnding && view.failure === undefined)
      view.reportStatus(runtime);
  });
  const objects = fetchEnvObjects(deps, pod, spec);
  // The caller awaits both again, and reports their errors.
  await Promise.allSettled([image.finally(() => slow.cancel()), objects]);
  return { pod, action, runtime, volumes, image, objects, runtimeHandler };
}

/** Kills and removes the containers in `runs` without a grace period or hooks. The sandbox and the volumes are kept. */
export async function restartAll(
  { deps, view, waker }: Worker,
  runs: readonly ContainerRecord[],
  before: PodRuntime,
): Promise<void> {
  view.waiting.clear();
  view.reportStatus(before);
  const running = runs.filter(({ state }) => state === 'running');
  for (const { name } of running)
    deps.event(view.pod, 'Normal', 'Killing', `Stopping container ${name}`, name);
  await Promise.all(running.map(({ id }) => deps.runtime.stopContainer(id, 0)));
  deps.prober.stopPod(view.pod.metadata.uid);
  await Promise.all(runs.map(({ id }) => deps.runtime.removeContainer(id)));
  view.reportStatus(await view.readRuntimeAgain());
  waker.retryAfter(WHOLE_POD, RESTART_ALL_PAUSE_MS);
}

/** The built-in network rarely fails, so pods only ask the runtime about it once the node has reported a problem. */
function mayLackNetwork({ reporter, usesCniPlugin }: PodDeps): boolean {
  return usesCniPlugin || lacksCniPlugin(reporter.node?.status?.conditions);
}

/**
 * Returns true and schedules a retry if the pod must wait for the CNI plugin. As in upstream, only host-network pods start before the
 * plugin is ready, since the plugin itself runs in such a pod.
 */
async function waitsForNetwork({ deps, view, waker }: Worker, plan: PodPlan): Promise<boolean> {
  if (plan.newSandbox === undefined || view.pod.spec.hostNetwork === true) return false;
  const problem = await deps.runtime.networkProblem?.();
  if (problem === undefined) return false;
  const message = `network is not ready: ${problem}`;
  deps.event(view.pod, 'Warning', 'NetworkNotReady', message);
  logSyncError(deps, view, message);
  waker.retryAfter(WHOLE_POD, NETWORK_RETRY_MS);
  return true;
}

async function sandboxFor({ deps, view }: Worker, plan: PodPlan, before: PodRuntime): Promise<PodRuntime> {
  view.runtimeHandler ??= await handlerOf(deps, view);
  if (plan.newSandbox === undefined) return before;
  const settings = { attempt: plan.newSandbox.attempt, runtimeHandler: view.runtimeHandler };
  return traced(deps.clock, 'sandbox', undefined, () => runSandbox(deps, view.pod, before, settings));
}

/** Returns the runtime handler of the pod's RuntimeClass. */
async function handlerOf({ objects }: PodDeps, view: PodView): Promise<string | undefined> {
  const { runtimeClassName } = view.pod.spec;
  if (runtimeClassName === undefined || runtimeClassName === '') return undefined;
  const found = await objects.runtimeClass(runtimeClassName);
  if (found === undefined) throw new Error(`RuntimeClass "${runtimeClassName}" not found`);
  return found.handler;
}

function sandboxFailed({ deps, view, waker }: Worker, error: unknown): undefined {
  if (error instanceof RuntimeError && error.reason === 'down') throw error;
  const message = `Failed to create pod sandbox: ${errorMessage(error)}`;
  deps.event(view.pod, 'Warning', 'FailedCreatePodSandBox', message);
  const failure = { reason: 'CreatePodSandboxError', message };
  logSyncError(deps, view, actionError('CreatePodSandbox', podText(view.pod), failure));
  view.runtime = undefined;
  waker.failed(WHOLE_POD);
}

function podFailed({ deps, view, waker }: Worker, reason: string, message: string): undefined {
  if (view.isEnding) return;
  deps.event(view.pod, 'Warning', reason, message);
  logSyncError(deps, view, message);
  waker.failed(WHOLE_POD);
}

function logSyncError({ log }: PodDeps, { pod: { metadata } }: PodView, err: string): void {
  log.warn(SYNC_ERROR, { pod: metadata.name, namespace: metadata.namespace, podUID: metadata.uid, err });
}

/** Describes a failed step of a sync in upstream's format. */
function actionError(action: string, target: string, { reason, message = '' }: WaitingReason): string {
  return `failed to "${action}" for "${target}" with ${reason}: "${message}"`;
}

export async function killContainer(
  { deps, view }: Worker,
  { record, spec, reason, restarts }: KillAction,
  runtime: PodRuntime,
): Promise<void> {
  const why = {
    changed: 'definition changed',
    resized: 'resize requires restart',
    liveness: 'failed liveness probe',
    startup: 'failed startup probe',
  }[reason];
  const message =
    reason !== 'resized' && sidecarNames(view.pod).has(spec.name)
      ? `Init container ${spec.name} ${why}`
      : `Container ${spec.name} ${why}${restarts === true ? ', will be restarted' : ''}`;
  const probes = { liveness: spec.livenessProbe, startup: spec.startupProbe };
  const probe = reason === 'liveness' || reason === 'startup' ? probes[reason] : undefined;
  if (reason === 'resized') view.replaced.add(record.id);
  const grace =
    probe?.terminationGracePeriodSeconds ??
    view.pod.spec.terminationGracePeriodSeconds ??
    GRACE_SECONDS_DEFAULT;
  view.killing.add(record.id);
  try {
    await stopContainer(deps, view.pod, record, grace, runtime.sandboxes[0]?.ip ?? '', { message });
  } finally {
    view.killing.delete(record.id);
  }
}

/** The key of a container's delays. A new image or new resources may be the fix, so they end the back-off. */
function retryKey({ pod }: PodView, { spec: { name, image, resources } }: PodContainer): string {
  return `${pod.metadata.uid}/${JSON.stringify([name, image, resources])}`;
}

/** Returns false while a container that keeps failing is in back-off. */
function mayStart({ deps, view, waker }: Worker, { container, lastRun }: StartAction): boolean {
  const { backoff, clock, event } = deps;
  const { name } = container.spec;
  const key = retryKey(view, container);
  if (waker.isTooEarly(key)) return false;
  if (lastRun?.finishedAtMs === undefined || view.replaced.has(lastRun.id)) return true;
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
  const text = podText(view.pod);
  if (view.waiting.get(name)?.reason !== 'CrashLoopBackOff') {
    const message = `Back-off restarting failed container ${name} in pod ${text}`;
    event(view.pod, 'Warning', 'BackOff', message, name);
  }
  const delay = goDuration(backoff.delayMs(key));
  const looping = {
    reason: 'CrashLoopBackOff',
    message: `back-off ${delay} restarting failed container=${name} pod=${text}`,
  };
  view.waiting.set(name, looping);
  logSyncError(deps, view, actionError('StartContainer', name, looping));
  waker.after(Math.min(remainingMs, BACKOFF_LOG_MS));
  return false;
}

async function tryStart(
  { deps, view, waker }: Worker,
  input: StartInput,
): Promise<ContainerRecord | undefined> {
  const { name, resources } = input.action.container.spec;
  const key = retryKey(view, input.action.container);
  view.applied.set(name, resources);
  try {
    // Container starts have priority over sandbox creation, so that pods that already have a sandbox finish starting first.
    const record = await traced(deps.clock, 'container', name, () =>
      deps.starts.run(() => startContainer(deps, input), true),
    );
    // Hooks have no timeout, so stop waiting for the hook if the pod is deleted.
    await view.unlessEnding(postStart(deps, input, record));
    view.waiting.delete(name);
    waker.succeeded(key);
    return record;
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    view.waiting.set(name, error.waiting);
    logSyncError(deps, view, actionError('StartContainer', name, error.waiting));
    // The container was created and then failed. The next pass sees that it has exited, and applies the crash loop back-off.
    if (error.leavesContainer) {
      view.runtime = undefined;
      waker.after(0);
    } else {
      if (error.retryAfterMs === undefined) waker.failed(key);
      else waker.retryAfter(key, error.retryAfterMs);
    }
    return undefined;
  }
}
