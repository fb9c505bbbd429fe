import { traced } from '@kubelab/client';
import { lacksCniPlugin } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { goDuration } from '../core/backoff.ts';
import type { WaitingReason } from '../core/container-status.ts';
import type { KillAction, PodPlan, StartAction } from '../core/plan-pod.ts';
import { GRACE_SECONDS_DEFAULT, type PodRuntime } from '../core/types.ts';
import { PAUSE_IMAGE } from '../runtime/pause-archive.ts';
import { type ContainerRecord, RuntimeError } from '../runtime/types.ts';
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
/**
 * The pause after a `RestartAllContainers` restart. Such restarts have no back-off, so a pod that fails immediately could otherwise
 * overload the node.
 */
const RESTART_ALL_PAUSE_MS = 1000;

export interface Worker {
  readonly deps: PodDeps;
  readonly view: PodView;
  readonly waker: Waker;
}

/** Carries out a plan and reports the status. Returns true if something has changed, so that the next plan should be made immediately. */
export async function carryOut(worker: Worker, plan: PodPlan, before: PodRuntime): Promise<boolean> {
  const { deps, view, waker } = worker;
  if (plan.kill.length > 0) {
    for (const kill of plan.kill) await killContainer(worker, kill, before);
    view.runtime = undefined;
    return true; // the next plan restarts the containers
  }
  const due = waker.isTooEarly(WHOLE_POD) ? [] : plan.start.filter((action) => mayStart(worker, action));
  if (due.length === 0 || (mayLackNetwork(deps) && (await waitsForNetwork(worker, plan)))) {
    view.reportStatus(before);
    return false;
  }
  // Prepare the sandbox, the volumes, the images and the sources of environment variables (ConfigMaps and Secrets) concurrently. Only the
  // pause image has to wait for the sandbox, because the runtime loads that image when it creates the first sandbox.
  const hasPauseImage = Promise.withResolvers<void>();
  const imageOf = async ({ container: { spec } }: StartAction) => {
    if (spec.image === PAUSE_IMAGE) await hasPauseImage.promise;
    return deps.images.ensure(view.pod, spec);
  };
  const prepared = due.map((action) => ({
    action,
    image: traced(deps.clock, 'image', action.container.spec.image, () => imageOf(action)),
    objects: fetchEnvObjects(deps, view.pod, action.container.spec),
  }));
  const volumes = traced(deps.clock, 'volumes', undefined, () => deps.volumes.setUp(view.pod));
  const claims = Promise.all(deps.parts.map(async (part) => part.prepareClaims?.(view.pod)));
  const runtimeHandler = handlerOf(deps, view);
  const metrics =
    plan.newSandbox !== undefined && view.pod.spec.hostUsers === false ? deps.userNamespaces : undefined;
  metrics?.started.add();
  const sandbox = sandboxFor(worker, plan, before, runtimeHandler);
  const fetched = Promise.allSettled([
    ...prepared.flatMap(({ image, objects }) => [image, objects]),
    volumes,
    claims,
  ]);
  await Promise.allSettled([sandbox]);
  hasPauseImage.resolve();
  await Promise.race([fetched, view.ending]); // a pod that is being deleted does not wait for the image

  const ready = await sandbox.catch((error: unknown) => sandboxFailed(worker, error));
  if (ready === undefined) {
    metrics?.failed.add();
    return waiting(worker, before);
  }
  let runtime = ready;
  view.runtime = runtime;
  if (view.isEnding) return true;
  const hasDevices = await claims.then(
    () => true,
    (error: unknown) => claimsFailed(worker, error),
  );
  const paths = await volumes.catch((error: unknown) => volumesFailed(worker, error));
  if (!hasDevices) return waiting(worker, runtime);
  if (paths !== undefined) waker.succeeded(WHOLE_POD);
  let startedCount = 0;
  for (const { action, image, objects } of paths === undefined ? [] : prepared) {
    if (view.isEnding) break;
    const input = {
      pod: view.pod,
      action,
      runtime,
      volumes: paths ?? new Map(),
      image,
      objects,
      runtimeHandler: await runtimeHandler,
    };
    const record = await tryStart(worker, input);
    if (record === undefined) continue;
    startedCount++;
    runtime = { ...runtime, containers: [record, ...runtime.containers] };
    view.runtime = runtime;
  }
  if (startedCount < prepared.length && !view.isEnding) metrics?.failed.add();
  await view.readMessages(runtime); // a short job may have ended already
  view.reportStatus(runtime);
  return startedCount > 0;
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

/**
 * Reports the status of a pod that cannot start yet. This is skipped if `reportsProgress` is set, because the status has then already been
 * reported before the attempt to start the pod.
 */
function waiting({ deps, view }: Worker, runtime: PodRuntime): false {
  if (!deps.reportsProgress) view.reportStatus(runtime);
  return false;
}

async function sandboxFor(
  { deps, view }: Worker,
  plan: PodPlan,
  before: PodRuntime,
  runtimeHandler: Promise<string | undefined>,
): Promise<PodRuntime> {
  if (plan.newSandbox === undefined) return before;
  const settings = { attempt: plan.newSandbox.attempt, runtimeHandler: await runtimeHandler };
  return traced(deps.clock, 'sandbox', undefined, () => runSandbox(deps, view.pod, before, settings));
}

/** Returns the runtime handler of the pod's RuntimeClass. */
async function handlerOf({ objects }: PodDeps, view: PodView): Promise<string | undefined> {
  const { runtimeClassName } = view.pod.spec;
  if (runtimeClassName === undefined || runtimeClassName === '') return undefined;
  const found = await objects.runtimeClass(runtimeClassName);
  if (found === undefined) throw new Error(`RuntimeClass "${runtimeClassName}" not found`);
  view.runtimeHandler = found.handler;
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

export function volumesFailed({ deps, view, waker }: Worker, error: unknown): undefined {
  const message = errorMessage(error);
  deps.event(view.pod, 'Warning', 'FailedMount', message);
  logSyncError(deps, view, message);
  waker.failed(WHOLE_POD);
}

function claimsFailed({ deps, view, waker }: Worker, error: unknown): false {
  const message = `Failed to prepare dynamic resources: ${errorMessage(error)}`;
  deps.event(view.pod, 'Warning', 'FailedPrepareDynamicResources', message);
  logSyncError(deps, view, message);
  waker.failed(WHOLE_POD);
  return false;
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
  { record, spec, reason }: KillAction,
  runtime: PodRuntime,
): Promise<void> {
  const why = {
    changed: `Container ${spec.name} definition changed, will be restarted`,
    resized: `Container ${spec.name} resize requires restart`,
    liveness: `Container ${spec.name} failed liveness probe, will be restarted`,
    startup: `Container ${spec.name} failed startup probe, will be restarted`,
  }[reason];
  const probes = { liveness: spec.livenessProbe, startup: spec.startupProbe };
  const probe = reason === 'liveness' || reason === 'startup' ? probes[reason] : undefined;
  if (reason === 'changed' || reason === 'resized') view.replaced.add(record.id);
  const grace =
    probe?.terminationGracePeriodSeconds ??
    view.pod.spec.terminationGracePeriodSeconds ??
    GRACE_SECONDS_DEFAULT;
  view.killing.add(record.id);
  try {
    await stopContainer(deps, view.pod, record, grace, runtime.sandboxes[0]?.ip ?? '', {
      message: why,
    });
  } finally {
    view.killing.delete(record.id);
  }
}

/** Returns false while a container that keeps failing is in back-off. */
function mayStart({ deps, view, waker }: Worker, { container, lastRun }: StartAction): boolean {
  const { backoff, clock, event } = deps;
  const { name } = container.spec;
  if (waker.isTooEarly(name)) return false;
  if (lastRun?.finishedAtMs === undefined || view.replaced.has(lastRun.id)) return true;
  const key = `${view.pod.metadata.uid}/${name}`;
  const remainingMs = backoff.remainingMs(key, lastRun.finishedAtMs, clock.now());
  if (remainingMs === 0) {
    backoff.next(key, lastRun.finishedAtMs, clock.now());
    return true;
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
  view.applied.set(name, resources);
  try {
    // Container starts have priority over sandbox creation, so that pods that already have a sandbox finish starting first.
    const record = await traced(deps.clock, 'container', name, () =>
      deps.starts.run(() => startContainer(deps, input), true),
    );
    // Hooks have no timeout, so stop waiting for the hook if the pod is deleted.
    const hook = postStart(deps, input, record);
    hook.catch(() => undefined); // `Promise.race` reports the error, unless the pod is already being deleted
    await Promise.race([hook, view.ending]);
    view.waiting.delete(name);
    waker.succeeded(name);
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
      if (error.retryAfterMs === undefined) waker.failed(name);
      else waker.retryAfter(name, error.retryAfterMs);
    }
    return undefined;
  }
}
