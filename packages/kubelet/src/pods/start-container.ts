/**
 * Turns one container of a pod's spec into a running container. `containerConfig` resolves its environment,
 * mounts, resources and security settings, `startContainer` has the runtime create and start it, and
 * `postStart` runs its hook. If a step fails, its `StartError` becomes the reason that `kubectl get pods`
 * shows.
 *
 * In Kubernetes: `startContainer` and `generateContainerConfig` in
 * pkg/kubelet/kuberuntime/kuberuntime_container.go.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, must, TIMER_MS_MAX } from '@kubelab/component-base';
import { boundingSet, fitCapabilities } from '../core/capabilities.ts';
import type { WaitingReason } from '../core/container-status.ts';
import {
  ConfigError,
  containerEnv,
  envReferences,
  expandPath,
  type KeyedObjects,
  secretTexts,
} from '../core/env.ts';
import { expandAll } from '../core/expand.ts';
import { containerMemoryFiles } from '../core/memory-controls.ts';
import { containerHash } from '../core/names.ts';
import type { StartAction } from '../core/plan-pod.ts';
import { addressesOf } from '../core/pod-status.ts';
import { containerResources, containerSecurity, nonRootProblem } from '../core/resources.ts';
import type {
  ContainerConfig,
  ContainerRecord,
  ContainerSecurity,
  CpusetResources,
  EngineFeatures,
  ImageInfo,
  PodSandbox,
} from '../core/runtime.ts';
import { handlerFeatures, recursiveReadOnlyProblem, withRecursion } from '../core/runtime-features.ts';
import { securityModuleOptions, securityModuleProblem, seLinuxOptions } from '../core/security-modules.ts';
import {
  type ContainerSpec,
  GRACE_SECONDS_DEFAULT,
  newestByName,
  type PodContainer,
  type PodObject,
  type PodSnapshot,
  podIdentity,
} from '../core/types.ts';
import { textOrEmpty } from '../files.ts';
import { ImageError } from '../images/image-manager.ts';
import { fieldContext } from '../machine/node-facts.ts';
import { unmappedIdProblem } from '../machine/user-namespace.ts';
import { type Grant, hasExclusiveCpus } from '../optional/part.ts';
import { isCgroupV2, killAsGroup, writeMemoryFiles } from '../runtime/container-cgroup.ts';
import { readInVolume } from '../volumes/read-in-volume.ts';
import type { VolumePaths } from '../volumes/volume-manager.ts';
import { type PodDeps, podText, runtimeFeatures } from './deps.ts';
import { runHook } from './handlers.ts';
import { podNamespaces } from './run-sandbox.ts';
import { stopContainer } from './stop-pod.ts';

/**
 * Thrown if a container cannot be started. The error becomes the container's waiting reason until the next
 * attempt.
 */
export class StartError extends Error {
  readonly waiting: WaitingReason;
  readonly retryAfterMs: number | undefined;
  /** True if the container was created before the error. */
  readonly leavesContainer: boolean;
  constructor(reason: string, message: string, retryAfterMs?: number) {
    super(message);
    this.name = 'StartError';
    this.waiting = { reason, message };
    this.retryAfterMs = retryAfterMs;
    this.leavesContainer = reason === 'RunContainerError' || reason === 'PostStartHookError';
  }
}

/** Fetches the objects for the container's environment in advance. */
export async function fetchEnvObjects(
  deps: PodDeps,
  pod: PodObject,
  container: ContainerSpec,
): Promise<KeyedObjects> {
  const namespace = pod.metadata.namespace ?? '';
  const found = new Map<string, Readonly<Record<string, string>> | undefined>();
  await Promise.all(
    envReferences(container).map(async ({ kind, name }) => {
      const data =
        kind === 'ConfigMap'
          ? await deps.objects.configMap(namespace, name).then((object) => object && (object.data ?? {}))
          : await deps.objects.secret(namespace, name).then((object) => object && secretTexts(object.data));
      found.set(`${kind}/${name}`, data);
    }),
  );
  return (kind, name) => found.get(`${kind}/${name}`);
}

export interface StartInput {
  readonly pod: PodObject;
  readonly action: StartAction;
  /** The pod's current state in the runtime, which includes at least the sandbox. */
  readonly snapshot: PodSnapshot;
  readonly runtimeHandler: string | undefined;
  readonly volumes: VolumePaths;
  readonly image: Promise<ImageInfo>;
  readonly objects: Promise<KeyedObjects>;
}

/** Creates and starts one container. Throws `StartError`. */
export async function startContainer(deps: PodDeps, input: StartInput): Promise<ContainerRecord> {
  const { pod, action } = input;
  const { spec } = action.container;
  const config = await containerConfig(deps, input);
  let id: string;
  try {
    id = await deps.runtime.createContainer(sandboxOf(input).id, config);
  } catch (error) {
    throw failed(deps, input, 'CreateContainerError', await withIdProblem(pod, error));
  }
  deps.event(pod, 'Normal', 'Created', 'Container created', spec.name);
  try {
    await deps.runtime.startContainer(id);
  } catch (error) {
    throw failed(deps, input, 'RunContainerError', await withIdProblem(pod, error));
  }
  if (config.resources.isOomGroup === true)
    await killAsGroup(deps.runtime, id).catch((err: unknown) =>
      deps.log.warn('an OOM kill may end only one process of the container', { container: spec.name, err }),
    );
  await controlMemory(deps, pod, spec, id).catch((error: unknown) =>
    deps.event(pod, 'Warning', 'Failed', `Error: cannot configure memory: ${errorMessage(error)}`, spec.name),
  );
  const record = await deps.runtime.containerStatus(id);
  deps.event(pod, 'Normal', 'Started', 'Container started', spec.name);
  return record;
}

/** Applies the node's settings for memory throttling, protection and swap to a running container. */
export async function controlMemory(
  { facts, runtime }: PodDeps,
  pod: PodObject,
  spec: ContainerSpec,
  id: string,
): Promise<void> {
  const { memoryControls } = facts.size;
  if (memoryControls !== undefined)
    await writeMemoryFiles(runtime, id, containerMemoryFiles(pod, spec, memoryControls));
}

async function withIdProblem(pod: PodObject, error: unknown): Promise<string> {
  const problem = await unmappedIdProblem(pod);
  return problem === undefined ? errorMessage(error) : `${problem}: ${errorMessage(error)}`;
}

function sandboxOf({ snapshot }: StartInput): PodSandbox {
  return must(snapshot.sandboxes[0]);
}

async function containerConfig(deps: PodDeps, input: StartInput): Promise<ContainerConfig> {
  const { pod, action, volumes } = input;
  const sandbox = sandboxOf(input);
  const { spec } = action.container;
  const { facts, flags } = deps;
  let image: ImageInfo;
  try {
    image = await input.image;
  } catch (error) {
    if (!(error instanceof ImageError)) throw error;
    deps.event(pod, 'Warning', 'Failed', `Error: ${error.reason}`, spec.name);
    throw new StartError(error.reason, error.message, error.retryAfterMs);
  }
  try {
    const features = runtimeFeatures(deps);
    const handler = handlerFeatures(features, input.runtimeHandler);
    checkSecurityModules(deps, pod, spec, features);
    const security = containerSecurity(pod, spec, image.user, flags['seccomp-default']);
    const podIps = pod.spec.hostNetwork === true ? facts.hostIps : addressesOf(sandbox);
    const env = containerEnv({
      container: spec,
      services: await deps.serviceVariables.of(pod, spec),
      objects: await input.objects,
      fields: fieldContext(facts, pod, podIps),
      readFile: deps.runtime.isHollow ? undefined : (name, path) => readEnvFile(volumes, name, path),
    });
    const problem = nonRootProblem(pod, spec, image.user ?? '') ?? recursiveReadOnlyProblem(spec, handler);
    if (problem !== undefined) throw new ConfigError(problem);
    const mounts = await deps.volumes.mounts(pod, spec, volumes, (text) => expandPath(text, env));
    const granted = await grantsOf(deps, pod, spec);
    return {
      pod: podIdentity(pod),
      name: spec.name,
      attempt: action.attempt,
      image: image.reference ?? spec.image ?? image.id,
      hash: containerHash(spec),
      command: expandAll(spec.command, env),
      args: expandAll(spec.args, env),
      env: [...new Map([...granted.env, ...env])].map(([name, value]) => `${name}=${value}`),
      devices: [...granted.devices, ...deps.volumes.devices(pod, spec, volumes)],
      annotations: granted.annotations,
      workingDir: spec.workingDir,
      mounts: [
        ...mounts.map((mount) => withRecursion(mount, handler)),
        ...granted.mounts,
        deps.volumes.terminationLog(pod, spec, action.attempt),
      ],
      stdin: spec.stdin ?? false,
      stdinOnce: spec.stdinOnce ?? false,
      tty: spec.tty ?? false,
      stopSignal: facts.gates.enabled('ContainerStopSignals') ? spec.lifecycle?.stopSignal : undefined,
      namespaces: await podNamespaces(deps, pod, input.runtimeHandler),
      runtimeHandler: input.runtimeHandler,
      targetContainerId: targetOf(input),
      cgroupParent: deps.cgroups?.parentOf(pod),
      resources: {
        ...containerResources(pod, spec, facts.size, hasExclusiveCpus(deps.parts, pod, spec)),
        ...granted.cpuset,
        ...(!flags['single-process-oom-kill'] && !deps.runtime.isHollow && { isOomGroup: isCgroupV2() }),
      },
      isTask: isTask(pod, action.container),
      podAnnotations: pod.metadata.annotations,
      security: {
        ...(await withinNode(deps, input, security, features)),
        groups: [...new Set([...security.groups, ...deps.volumes.groups(pod)])],
        securityModules: securityModuleOptions(pod, spec, features),
        ...(security.seccomp.type === 'localhost'
          ? { seccomp: { type: 'localhost', path: profilePath(deps, security.seccomp.path) } }
          : {}),
      },
    };
  } catch (error) {
    throw failed(deps, input, 'CreateContainerConfigError', errorMessage(error));
  }
}

function readEnvFile(volumes: VolumePaths, name: string, path: string): string {
  const volume = volumes.get(name);
  if (volume === undefined) throw new ConfigError('cannot find the volume, because no container mounts it');
  return readInVolume(volume, path);
}

/** Collects the devices, CPUs and NUMA nodes that the kubelet's optional parts allocate to the container. */
async function grantsOf({ parts }: PodDeps, pod: PodObject, container: ContainerSpec) {
  const grants: Grant[] = [];
  for (const part of parts) grants.push((await part.grant?.(pod, container)) ?? {});
  return {
    env: grants.flatMap(({ env = [] }) => env),
    mounts: grants.flatMap(({ mounts = [] }) => mounts),
    devices: grants.flatMap(({ devices = [] }) => devices),
    annotations: Object.fromEntries(grants.flatMap(({ annotations = {} }) => Object.entries(annotations))),
    cpuset: grants.reduce<CpusetResources>((all, { cpuset }) => ({ ...all, ...cpuset }), {}),
  };
}

function isTask(pod: PodObject, { spec, kind }: PodContainer): boolean {
  const policy = spec.restartPolicy ?? pod.spec.restartPolicy ?? 'Always';
  return kind === 'init' || (kind === 'regular' && policy !== 'Always');
}

/** Throws if the runtime cannot enforce the security settings that the container requires. */
function checkSecurityModules(
  deps: PodDeps,
  pod: PodObject,
  spec: ContainerSpec,
  features: EngineFeatures,
): void {
  const problem = securityModuleProblem(pod, spec, features);
  if (problem !== undefined) throw new ConfigError(problem);
  // If the host has no SELinux, the pod's SELinux labels are ignored instead of rejected. Helm charts that
  // set such labels can then run on every node.
  if (seLinuxOptions(pod, spec) !== undefined && !features.seLinux)
    deps.event(
      pod,
      'Warning',
      'SELinuxNotEnforced',
      `SELinux is not enabled on the host: container ${spec.name} runs without SELinux labels`,
      spec.name,
    );
}

/**
 * Removes the capabilities that the node lacks. Most programs that ask for one, such as `SYS_MODULE`, also
 * work without it.
 */
async function withinNode(
  deps: PodDeps,
  { pod, action }: StartInput,
  security: ContainerSecurity,
  { unknownCapabilities = [] }: EngineFeatures,
): Promise<ContainerSecurity> {
  const { privileged, capabilitiesAdd, capabilitiesDrop } = security;
  if (deps.runtime.isHollow || (!privileged && capabilitiesAdd.length + capabilitiesDrop.length === 0))
    return security;
  const own = boundingSet(await textOrEmpty('/proc/self/status'));
  if (own === undefined) return security;
  const available = own.filter((name) => !unknownCapabilities.includes(name));
  const { lists, withheld, isNamed } = fitCapabilities(security, available);
  const { name } = action.container.spec;
  if (withheld.length > 0) {
    const message = `Container ${name} was not granted these capabilities, because the node lacks them: ${withheld.join(', ')}`;
    const clock = withheld.includes('SYS_TIME')
      ? ". kubelab withholds SYS_TIME from nodes, because they share your machine's clock"
      : '';
    deps.event(pod, isNamed ? 'Warning' : 'Normal', 'CapabilitiesNotGranted', message + clock, name);
  }
  return { ...security, ...lists };
}

function failed(deps: PodDeps, { pod, action }: StartInput, reason: string, message: string): StartError {
  deps.event(pod, 'Warning', 'Failed', `Error: ${message}`, action.container.spec.name);
  return new StartError(reason, message);
}

/**
 * Returns the ID of the container whose process namespace an ephemeral container shares
 * (`targetContainerName`), if any.
 */
function targetOf({ pod, action, snapshot }: StartInput): string | undefined {
  const { name } = action.container.spec;
  const target = pod.spec.ephemeralContainers?.find(
    (container) => container.name === name,
  )?.targetContainerName;
  if (target === undefined || target === '') return undefined;
  const record = newestByName(snapshot.containers).get(target);
  if (record?.state !== 'running') {
    throw new ConfigError(`unable to find target container ${target} in running state`);
  }
  return record.id;
}

/**
 * Runs the postStart hook. If the hook fails, stops the container and throws `StartError`; the restart policy
 * then applies.
 */
export async function postStart(deps: PodDeps, input: StartInput, record: ContainerRecord): Promise<void> {
  const { pod, action } = input;
  const container = action.container.spec;
  const hook = container.lifecycle?.postStart;
  if (hook === undefined) return;
  const target = { ...deps, containerId: record.id, container, podIp: sandboxOf(input).ip };
  // Hooks have no timeout.
  const { ok, output, isWarning } = await runHook(hook, target, TIMER_MS_MAX);
  if (isWarning === true) deps.event(pod, 'Warning', 'LifecycleHTTPFallback', output);
  if (ok) return;
  // Omit the hook's output from the event, because it may contain secrets, and more users can read events
  // than the pod's status.
  deps.event(pod, 'Warning', 'FailedPostStartHook', 'PostStartHook failed', container.name);
  const graceSeconds = pod.spec.terminationGracePeriodSeconds ?? GRACE_SECONDS_DEFAULT;
  await stopContainer(deps, pod, record, graceSeconds, target.podIp, { message: 'FailedPostStartHook' });
  const { exec, httpGet } = hook;
  const what = exec
    ? `Exec lifecycle hook ([${exec.command?.join(' ')}])`
    : httpGet && `HTTP lifecycle hook (${httpGet.path})`;
  const where = `for Container "${container.name}" in Pod "${podText(pod)}"`;
  throw new StartError('PostStartHookError', what ? `${what} ${where} failed - error: ${output}` : output);
}

/**
 * Returns the path of a seccomp profile in the first folder that contains it. If none does, returns the path
 * in the first folder, so that the error message names that path.
 */
function profilePath({ facts, flags }: PodDeps, name: string): string {
  // Users put seccomp profiles in the standard kubelet folder, so search that folder even if `--root-dir`
  // points elsewhere.
  const folders = [facts.pluginDir ?? flags['root-dir'], flags['root-dir']];
  const paths = folders.map((folder) => join(folder, 'seccomp', name));
  return paths.find((path) => existsSync(path)) ?? paths[0] ?? name;
}
