/** Warnings about a pod or pod template: fields that are accepted but have no effect, or a surprising one. */
import { validateEach, withPaths } from '../../../field-errors.ts';
import type {
  Container,
  ContainerPort,
  NodeSelectorRequirement,
  PodAffinityTerm,
  PodSpec,
  PodTemplateSpec,
  Volume,
} from '../../../generated/types.ts';
import { ownValue } from '../../../helpers/own-value.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { labelValueErrors } from '../../../names.ts';
import { ipWarnings } from '../addresses.ts';
import { storageWarnings } from '../claim-spec.ts';
import { nodeTermWarnings, oldLabel } from '../node-labels.ts';
import { fractionWarnings } from '../resources.ts';
import { PREFERRED, REQUIRED } from './affinity.ts';
import {
  APPARMOR,
  appArmorProfileOf,
  profilesFromAnnotations,
  SECCOMP,
  SECCOMP_CONTAINER,
} from './annotations.ts';
import { overlapWarnings } from './volume-paths.ts';

const OLD_ANNOTATIONS: Readonly<Record<string, string>> = {
  'scheduler.alpha.kubernetes.io/critical-pod':
    'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
};

const OLD_VOLUMES: Readonly<Record<string, string>> = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
};

const BYTES = ['memory', 'ephemeral-storage'];
const USE_SECCOMP_FIELD = 'non-functional in v1.27+; use the "seccompProfile" field instead';
const USE_APPARMOR_FIELD = 'deprecated since v1.30; use the "appArmorProfile" field instead';

type PlacedContainer = readonly [container: Container, path: string];

/**
 * Returns the warnings for a pod or pod template. `path` is the template's field path with a trailing dot, or
 * empty for a pod.
 */
export function* podWarnings(template: PodTemplateSpec | undefined, path: string): Iterable<string> {
  const { spec, metadata } = template ?? {};
  if (spec === undefined) return;
  const containers = (['initContainers', 'containers'] as const).flatMap((kind) =>
    withPaths(spec[kind], `${path}spec.${kind}`),
  );
  yield* placementWarnings(spec, `${path}spec`);
  if (metadata?.annotations !== undefined)
    yield* annotationWarnings(metadata.annotations, spec, containers, `${path}metadata.annotations`);
  yield* validateEach(spec.volumes, `${path}spec.volumes`, volumeWarnings);
  for (const volume of spec.volumes ?? []) yield* overlapWarnings(volume);
  for (const [index, { ip }] of (spec.hostAliases ?? []).entries())
    yield* ipWarnings(ip, `${path}spec.hostAliases[${index}].ip`);
  yield* validateEach(spec.dnsConfig?.nameservers, `${path}spec.dnsConfig.nameservers`, ipWarnings);
  yield* repeated(spec.hostAliases, (alias) => alias.ip, 'ip', `${path}spec.hostAliases`);
  yield* repeated(spec.imagePullSecrets, (secret) => secret.name, 'name', `${path}spec.imagePullSecrets`);
  yield* fractionWarnings(spec.overhead, BYTES, `${path}spec.overhead`);
  for (const [container, place] of containers) {
    yield* fractionWarnings(container.resources?.limits, BYTES, `${place}.resources.limits`);
    yield* fractionWarnings(container.resources?.requests, BYTES, `${place}.resources.requests`);
    yield* environmentWarnings(container, `${place}.env`);
  }
  yield* portWarnings(containers);
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0) {
    yield `${path}spec.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`;
  }
}

function* placementWarnings(spec: PodSpec, path: string): Iterable<string> {
  for (const label of Object.keys(spec.nodeSelector ?? {})) {
    const why = oldLabel(label);
    if (why !== undefined) yield `${path}.nodeSelector[${label}]: ${why}`;
  }
  for (const [each, at] of withPaths(spec.topologySpreadConstraints, `${path}.topologySpreadConstraints`)) {
    const why = oldLabel(each.topologyKey);
    if (why !== undefined) yield `${at}.topologyKey: ${each.topologyKey} is ${why}`;
    if (each.labelSelector === undefined) yield matchesNothing(at);
  }
  const { nodeAffinity, podAffinity, podAntiAffinity } = spec.affinity ?? {};
  const ofNode = `${path}.affinity.nodeAffinity`;
  const terms = nodeAffinity?.[REQUIRED]?.nodeSelectorTerms;
  yield* validateEach(terms, `${ofNode}.${REQUIRED}.nodeSelectorTerms`, nodeTermWarnings);
  for (const [term, at] of withPaths(nodeAffinity?.[PREFERRED], `${ofNode}.${PREFERRED}`)) {
    yield* nodeTermWarnings(term.preference, `${at}.preference`);
    yield* validateEach(
      term.preference?.matchExpressions,
      `${at}.preference.matchExpressions`,
      valueWarnings,
    );
  }
  for (const [name, affinity] of Object.entries({ podAffinity, podAntiAffinity })) {
    const at = `${path}.affinity.${name}`;
    yield* validateEach(affinity?.[REQUIRED], `${at}.${REQUIRED}`, podTermWarnings);
    for (const [index, term] of (affinity?.[PREFERRED] ?? []).entries())
      yield* podTermWarnings(term.podAffinityTerm, `${at}.${PREFERRED}[${index}].podAffinityTerm`);
  }
}

function* valueWarnings({ values }: NodeSelectorRequirement, path: string): Iterable<string> {
  for (const [value, at] of withPaths(values, `${path}.values`))
    for (const why of labelValueErrors(value)) yield `${at}: ${value} is invalid, ${why}`;
}

function* podTermWarnings(term: PodAffinityTerm | undefined, path: string): Iterable<string> {
  if (term?.labelSelector === undefined) yield matchesNothing(path);
}

function matchesNothing(path: string): string {
  return `${path}.labelSelector: a null labelSelector results in matching no pod`;
}

function* annotationWarnings(
  annotations: Readonly<Record<string, string>>,
  spec: PodSpec,
  containers: readonly PlacedContainer[],
  path: string,
): Iterable<string> {
  for (const [key, why] of Object.entries(OLD_ANNOTATIONS))
    if (key in annotations) yield `${path}[${key}]: ${why}`;
  if (SECCOMP in annotations && spec.securityContext?.seccompProfile === undefined)
    yield `${path}[${SECCOMP}]: ${USE_SECCOMP_FIELD}`;
  for (const [{ securityContext: own, name }] of containers) {
    if (SECCOMP_CONTAINER + name in annotations && own?.seccompProfile === undefined)
      yield `${path}[${SECCOMP_CONTAINER}${name}]: ${USE_SECCOMP_FIELD}`;
    const annotation = annotations[APPARMOR + name];
    const inherited = spec.securityContext?.appArmorProfile;
    const hasField =
      own?.appArmorProfile === undefined
        ? inherited !== undefined && semanticEqual(inherited, appArmorProfileOf(annotation))
        : !profilesFromAnnotations.has(own.appArmorProfile);
    if (annotation !== undefined && !hasField) yield `${path}[${APPARMOR}${name}]: ${USE_APPARMOR_FIELD}`;
  }
}

/** Warns about deprecated volume types. `source` is a pod's volume or a PersistentVolume spec. */
export function* oldVolumeWarnings(source: object, path: string): Iterable<string> {
  for (const type of Object.keys(source)) {
    const why = ownValue(OLD_VOLUMES, type);
    if (why !== undefined) yield `${path}.${type === 'storageos' ? 'storageOS' : type}: ${why}`;
  }
}

function* volumeWarnings(volume: Volume, path: string): Iterable<string> {
  yield* oldVolumeWarnings(volume, path);
  const claim = volume.ephemeral?.volumeClaimTemplate?.spec;
  if (claim !== undefined) yield* storageWarnings(claim, `${path}.ephemeral.volumeClaimTemplate.spec`);
}

function* repeated<T>(
  items: readonly T[] | undefined,
  keyOf: (item: T) => string | undefined,
  field: string,
  path: string,
): Iterable<string> {
  const seen = new Set<string>();
  for (const [index, item] of (items ?? []).entries()) {
    const key = keyOf(item) ?? '';
    if (seen.has(key)) yield `${path}[${index}].${field}: duplicate ${field} ${JSON.stringify(key)}`;
    seen.add(key);
    if (key === '') yield `${path}[${index}].${field}: invalid empty ${field} ""`;
  }
}

/**
 * Warns about duplicate environment variables. There is no warning if the later value extends the earlier
 * one, as in `$(PATH):/more`.
 */
function* environmentWarnings({ env }: Container, path: string): Iterable<string> {
  if (env === undefined || env.length < 2) return;
  const seen = new Set<string>();
  for (const [index, { name, value = '', valueFrom }] of env.entries()) {
    const earlier = `$(${name})`;
    const isExtension = valueFrom === undefined && value !== earlier && value.includes(earlier);
    if (seen.has(name) && !isExtension)
      yield `${path}[${index}]: hides previous definition of ${JSON.stringify(name)}, which may be dropped when using apply`;
    seen.add(name);
  }
}

function* portWarnings(containers: readonly PlacedContainer[]): Iterable<string> {
  const ports = containers.flatMap(([container, path]) => withPaths(container.ports, `${path}.ports`));
  for (const [index, [port, path]] of ports.entries()) {
    if (port.hostIP && !port.hostPort) yield `${path}: hostIP set without hostPort: ${goText(port)}`;
    for (const [other, place] of ports.slice(0, index)) {
      const how = collision(port, other);
      if (how !== undefined) yield `${path}: ${how} port definition with ${place}`;
    }
  }
  const named = new Map<string, string>();
  for (const [port, path] of ports) {
    if (!port.name) continue;
    const first = named.get(port.name);
    if (first === undefined) named.set(port.name, path);
    else {
      const effect = `services and probes that select ports by name will use ${first}`;
      yield `${path}: duplicate port name ${JSON.stringify(port.name)} with ${first}, ${effect}`;
    }
  }
}

function collision(a: ContainerPort, b: ContainerPort): string | undefined {
  if (a.containerPort !== b.containerPort || (a.protocol ?? 'TCP') !== (b.protocol ?? 'TCP'))
    return undefined;
  const isSamePort = (a.hostPort ?? 0) === (b.hostPort ?? 0);
  if (isSamePort && (a.hostIP ?? '') === (b.hostIP ?? '')) return 'duplicate';
  if (!a.hostPort || !b.hostPort) return 'overlapping';
  // A port without a hostIP binds to all of the node's addresses, so it overlaps with the other port.
  return isSamePort && !a.hostIP !== !b.hostIP ? 'dangerously ambiguous' : undefined;
}

function goText(port: ContainerPort): string {
  const { name = '', hostPort = 0, containerPort, protocol = 'TCP', hostIP = '' } = port;
  return `{Name:${name} HostPort:${hostPort} ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;
}
