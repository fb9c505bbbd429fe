/**
 * Validates one container: its name, image, ports and mounts, and the fields that only some kinds of
 * containers may have.
 */
import {
  duplicate,
  fieldNotFound,
  forbidden,
  invalid,
  notSupported,
  ratcheted,
  required,
  unique,
  withPaths,
} from '../../../field-errors.ts';
import type {
  Container,
  ContainerPort,
  EphemeralContainer,
  Volume,
  VolumeMount,
} from '../../../generated/types.ts';
import { portNameErrors } from '../../../names.ts';
import { because, dnsLabel, type Errors, oneOf, portNumber, PROTOCOLS, requiredAs } from '../checks.ts';
import { validateRequirements } from '../resources.ts';
import type { AnyContainer } from './annotations.ts';
import { validateEnv, validateEnvFrom } from './env.ts';
import { descendingPath } from './file-paths.ts';
import { validateLifecycle, validateProbe } from './probe.ts';
import { validateClaimUse } from './resource-claims.ts';
import { validateContainerRestartPolicy, validateResizePolicy } from './restart-policy.ts';
import { validateSecurityContext } from './security-context.ts';

export interface PodContext {
  readonly volumes: ReadonlyMap<string, Volume>;
  readonly graceSeconds: number | undefined;
  readonly restartPolicy: string | undefined;
  /** `spec.os.name`. */
  readonly system: string | undefined;
  /** Whether the pod runs in its own user namespace (`hostUsers: false`). */
  readonly hasOwnUsers: boolean;
  /** Names of the pod's resource claims. */
  readonly claims: readonly string[];
  /** False inside templates, where the rules for image names are less strict. */
  readonly isPod: boolean;
}

const PROBES = ['livenessProbe', 'readinessProbe', 'startupProbe'] as const;

export function* validateContainers(
  containers: readonly Container[],
  context: PodContext,
  path: string,
): Errors {
  if (containers.length === 0) {
    yield required(path);
    return;
  }
  const names = new Set<string>();
  for (const [container, at] of withPaths(containers, path)) {
    yield* validateCommon(container, context, at);
    yield* unique(`${at}.name`, container.name, names);
    yield* validateRunning(container, context, at);
    yield* validateContainerRestartPolicy(container, at);
    yield* validateResizePolicy(container.resizePolicy, context.restartPolicy, `${at}.resizePolicy`);
  }
  yield* validateHostPorts(containers, path);
}

export function* validateInitContainers(
  containers: readonly Container[],
  regular: readonly Container[],
  context: PodContext,
  path: string,
): Errors {
  const names = new Set(regular.map(({ name }) => name));
  for (const [container, at] of withPaths(containers, path)) {
    yield* validateCommon(container, context, at);
    const { restartPolicy } = container;
    yield* validateContainerRestartPolicy(container, at);
    yield* validateResizePolicy(container.resizePolicy, context.restartPolicy, `${at}.resizePolicy`);
    if (names.has(container.name)) yield duplicate(`${at}.name`, container.name);
    else if (container.name) names.add(container.name);
    yield* validateHostPorts([container], path);
    if (restartPolicy === 'Always') yield* validateRunning(container, context, at);
    else {
      yield* ratcheted(validateNoRestartOnResize(container, at));
      for (const field of ['lifecycle', ...PROBES] as const) {
        if (container[field] === undefined) continue;
        yield forbidden(`${at}.${field}`, 'may not be set for init containers without restartPolicy=Always');
      }
    }
  }
}

function* validateNoRestartOnResize({ resizePolicy }: Container, path: string): Errors {
  const why = "must not be set to 'RestartContainer' for non-sidecar initContainers";
  for (const [{ restartPolicy }, at] of withPaths(resizePolicy, `${path}.resizePolicy`))
    if (restartPolicy === 'RestartContainer') yield invalid(`${at}.restartPolicy`, restartPolicy, why);
}

const FORBIDDEN_IN_EPHEMERAL = [
  'ports',
  'resources',
  'lifecycle',
  ...PROBES,
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
] as const;

export function* validateEphemeralContainers(
  containers: readonly EphemeralContainer[],
  others: readonly Container[],
  context: PodContext,
  path: string,
): Errors {
  const targets = new Set(others.map(({ name }) => name));
  const names = new Set(targets);
  for (const [container, at] of withPaths(containers, path)) {
    yield* validateCommon(container, context, at);
    yield* unique(`${at}.name`, container.name, names);
    const target = container.targetContainerName;
    if (target && !targets.has(target)) yield fieldNotFound(`${at}.targetContainerName`, target);
    for (const field of FORBIDDEN_IN_EPHEMERAL) {
      // Every container has `resources`, at least as an empty object.
      const isSet =
        field === 'resources'
          ? Object.keys(container.resources ?? {}).length > 0
          : container[field] !== undefined;
      if (isSet) yield* ratcheted([forbidden(`${at}.${field}`, 'cannot be set for an Ephemeral Container')]);
    }
    for (const [i, mount] of (container.volumeMounts ?? []).entries()) {
      for (const field of ['subPath', 'subPathExpr'] as const) {
        if (mount[field])
          yield forbidden(`${at}.volumeMounts[${i}].${field}`, 'cannot be set for an Ephemeral Container');
      }
    }
  }
}

function* validateRunning(container: Container, context: PodContext, path: string): Errors {
  yield* validateLifecycle(container.lifecycle, context, `${path}.lifecycle`);
  for (const kind of PROBES)
    yield* validateProbe(container[kind], kind, context.graceSeconds, `${path}.${kind}`);
}

function* validateCommon(container: AnyContainer, context: PodContext, path: string): Errors {
  yield* requiredAs(dnsLabel, `${path}.name`, container.name);
  if (!container.image) yield required(`${path}.image`);
  else if (context.isPod && container.image !== container.image.trim()) {
    yield invalid(`${path}.image`, container.image, 'must not have leading or trailing whitespace');
  }
  const messagePolicies = ['File', 'FallbackToLogsOnError'];
  yield* oneOf(`${path}.terminationMessagePolicy`, container.terminationMessagePolicy, messagePolicies);
  yield* validatePorts(container.ports ?? [], `${path}.ports`);
  yield* validateEnv(container.env, `${path}.env`);
  yield* validateEnvFrom(container.envFrom, `${path}.envFrom`);
  yield* validateMounts(container, context, `${path}.volumeMounts`);
  yield* validateDevices(container, context, `${path}.volumeDevices`);
  yield* oneOf(`${path}.imagePullPolicy`, container.imagePullPolicy, ['Always', 'IfNotPresent', 'Never']);
  yield* validateRequirements(container.resources, `${path}.resources`);
  yield* validateClaimUse(container.resources?.claims, context.claims, `${path}.resources.claims`);
  yield* validateSecurityContext(container.securityContext, `${path}.securityContext`, context.hasOwnUsers);
}

function* validatePorts(ports: readonly ContainerPort[], path: string): Errors {
  const names = new Set<string>();
  for (const [port, at] of withPaths(ports, path)) {
    if (port.name) {
      const reasons = portNameErrors(port.name);
      yield* because(`${at}.name`, port.name, reasons);
      if (reasons.length === 0 && names.has(port.name)) yield duplicate(`${at}.name`, port.name);
      names.add(port.name);
    }
    if (!port.containerPort) yield required(`${at}.containerPort`);
    else yield* portNumber(`${at}.containerPort`, port.containerPort);
    if (port.hostPort) yield* portNumber(`${at}.hostPort`, port.hostPort);
    yield* oneOf(`${at}.protocol`, port.protocol, PROTOCOLS);
  }
}

function* validateHostPorts(containers: readonly Container[], path: string): Errors {
  const seen = new Set<string>();
  for (const [index, container] of containers.entries()) {
    for (const [i, port] of (container.ports ?? []).entries()) {
      if (!port.hostPort) continue;
      const key = `${port.protocol}/${port.hostIP ?? ''}/${port.hostPort}`;
      yield* unique(`${path}[${index}].ports[${i}].hostPort`, key, seen);
    }
  }
}

function* validateMounts(container: AnyContainer, context: PodContext, path: string): Errors {
  const taken = new Set<string>();
  for (const [mount, at] of withPaths(container.volumeMounts, path)) {
    if (!mount.name) yield required(`${at}.name`);
    // An invalid volume counts as missing, and a stored object may have one that a newer rule rejects.
    if (!context.volumes.has(mount.name)) yield* ratcheted([fieldNotFound(`${at}.name`, mount.name ?? '')]);
    if (!mount.mountPath) yield required(`${at}.mountPath`);
    if (taken.has(mount.mountPath)) yield invalid(`${at}.mountPath`, mount.mountPath, 'must be unique');
    taken.add(mount.mountPath);
    const devices = container.volumeDevices ?? [];
    if (devices.some(({ name }) => name === mount.name))
      yield invalid(`${at}.name`, mount.name, 'must not already exist in volumeDevices');
    if (devices.some(({ devicePath }) => devicePath === mount.mountPath))
      yield invalid(`${at}.mountPath`, mount.mountPath, 'must not already exist as a path in volumeDevices');
    yield* validateMountOptions(mount, container, path, at);
  }
}

/**
 * Validates `volumeDevices`. A raw block device must come from a PersistentVolumeClaim, and cannot also be
 * mounted.
 */
function* validateDevices(container: AnyContainer, context: PodContext, path: string): Errors {
  const mounts = container.volumeMounts ?? [];
  const [names, paths] = [new Set<string>(), new Set<string>()];
  for (const [{ name = '', devicePath = '' }, at] of withPaths(container.volumeDevices, path)) {
    const volume = context.volumes.get(name);
    if (name === '') yield required(`${at}.name`);
    if (names.has(name)) yield invalid(`${at}.name`, name, 'must be unique');
    if (volume === undefined) yield fieldNotFound(`${at}.name`, name);
    else if (volume.persistentVolumeClaim === undefined && volume.ephemeral === undefined) {
      const why = 'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode';
      yield invalid(`${at}.name`, name, why);
    }
    if (devicePath === '') yield required(`${at}.devicePath`);
    if (paths.has(devicePath)) yield invalid(`${at}.devicePath`, devicePath, 'must be unique');
    if (devicePath.split('/').includes('..'))
      yield invalid(`${at}.devicePath`, devicePath, "can not contain backsteps ('..')");
    else paths.add(devicePath);
    if (mounts.some((mount) => mount.name === name))
      yield invalid(`${at}.name`, name, 'must not already exist in volumeMounts');
    if (mounts.some((mount) => mount.mountPath === devicePath))
      yield invalid(`${at}.devicePath`, devicePath, 'must not already exist as a path in volumeMounts');
    if (name !== '') names.add(name);
  }
}

function* validateMountOptions(
  mount: VolumeMount,
  container: AnyContainer,
  path: string,
  at: string,
): Errors {
  if (mount.subPath) yield* descendingPath(mount.subPath, `${path}.subPath`);
  if (mount.subPathExpr) {
    if (mount.subPath)
      yield invalid(`${at}.subPathExpr`, mount.subPathExpr, 'subPathExpr and subPath are mutually exclusive');
    yield* descendingPath(mount.subPathExpr, `${path}.subPathExpr`);
  }
  yield* validateRecursiveReadOnly(mount, `${path}.recursiveReadOnly`);
  const propagation = mount.mountPropagation;
  if (propagation === undefined) return;
  yield* oneOf(`${path}.mountPropagation`, propagation, ['Bidirectional', 'HostToContainer', 'None']);
  if (propagation === 'Bidirectional' && container.securityContext?.privileged !== true) {
    yield forbidden(
      `${path}.mountPropagation`,
      'Bidirectional mount propagation is available only to privileged containers',
    );
  }
}

function* validateRecursiveReadOnly(mount: VolumeMount, path: string): Errors {
  const mode = mount.recursiveReadOnly;
  if (mode === undefined || mode === 'Disabled') return;
  if (mode !== 'Enabled' && mode !== 'IfPossible') {
    yield notSupported(path, mode, ['Disabled', 'Enabled', 'IfPossible']);
    return;
  }
  if (mount.readOnly !== true) yield forbidden(path, 'may only be specified when readOnly is true');
  if ((mount.mountPropagation ?? 'None') !== 'None')
    yield forbidden(path, 'may only be specified when mountPropagation is None or not specified');
}
