/** Validates the spec of a pod or pod template, including its containers. */
import {
  fieldNotFound,
  forbidden,
  invalid,
  ratcheted,
  required,
  tooLong,
  unique,
  unlessEnabled,
  withPaths,
} from '../../../field-errors.ts';
import type { PodDNSConfig, PodSpec, PodTemplateSpec, Volume } from '../../../generated/types.ts';
import { searchDomainErrors } from '../../../names.ts';
import { ipAddress } from '../addresses.ts';
import {
  because,
  dnsLabel,
  dnsSubdomain,
  type Errors,
  oneOf,
  optionalOneOf,
  qualifiedName,
} from '../checks.ts';
import { validateAnnotations, validateLabels } from '../labels.ts';
import { validatePodRequirements, validateRequirements } from '../resources.ts';
import { validateAffinity, validateSpread, validateTolerations } from './affinity.ts';
import {
  type AnyContainer,
  containersOf,
  someContainer,
  validatePodAnnotations,
  validateProfilesMatch,
} from './annotations.ts';
import {
  type PodContext,
  validateContainers,
  validateEphemeralContainers,
  validateInitContainers,
} from './container.ts';
import { validateOperatingSystem } from './operating-system.ts';
import { validatePodResourceClaims } from './resource-claims.ts';
import { validateHostUsers, validatePodSecurityContext } from './security-context.ts';
import { validateVolumes } from './volume.ts';
import { validateHostProcesses } from './windows.ts';

const DEADLINE_MAX = 2_147_483_647;
const RESTART_POLICIES = ['Always', 'OnFailure', 'Never'];
const DNS_POLICIES = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'];

export interface PodSpecRules {
  /** False inside templates, where the rules are less strict. */
  readonly isPod: boolean;
  readonly podName?: string | undefined;
  /** The names of a StatefulSet's `volumeClaimTemplates`, which become additional volumes in its pods. */
  readonly claims?: readonly string[] | undefined;
}

export function* validatePodSpec(spec: PodSpec, path: string, rules: PodSpecRules): Errors {
  const { isPod } = rules;
  if (spec.terminationGracePeriodSeconds === undefined)
    yield required(`${path}.terminationGracePeriodSeconds`);
  const volumes = yield* validateVolumes(spec.volumes ?? [], `${path}.volumes`, rules.podName);
  if (spec.resourceClaims !== undefined)
    yield* validatePodResourceClaims(spec.resourceClaims, `${path}.resourceClaims`);
  yield* validateAllContainers(spec, path, rules, volumes);
  yield* validatePodRequirements(spec, path);
  yield* validateHostNetworkPorts(spec, path, isPod);
  yield* oneOf(`${path}.restartPolicy`, spec.restartPolicy, RESTART_POLICIES);
  yield* oneOf(`${path}.dnsPolicy`, spec.dnsPolicy, DNS_POLICIES);
  if (spec.nodeSelector !== undefined) yield* validateLabels(spec.nodeSelector, `${path}.nodeSelector`);
  yield* validatePodSecurityContext(spec, `${path}.securityContext`);
  if (spec.shareProcessNamespace === true && spec.hostPID === true)
    yield invalid(
      `${path}.shareProcessNamespace`,
      true,
      'ShareProcessNamespace and HostPID cannot both be enabled',
    );
  if (spec.affinity !== undefined) yield* validateAffinity(spec.affinity, `${path}.affinity`);
  yield* validateDns(spec.dnsConfig, spec.dnsPolicy, `${path}.dnsConfig`);
  yield* validateGates(spec, path);
  if (spec.topologySpreadConstraints !== undefined)
    yield* validateSpread(spec.topologySpreadConstraints, `${path}.topologySpreadConstraints`);
  yield* validateHostProcesses(spec, path);
  yield* validateHostUsers(spec, path);
  yield* validateHostnameOverride(spec, `${path}.hostnameOverride`);
  if (spec.podNetwork !== undefined) yield* validatePodNetwork(spec, `${path}.podNetwork`);
  yield* validateNames(spec, path);
  if (spec.tolerations !== undefined) yield* validateTolerations(spec.tolerations, `${path}.tolerations`);
  yield* validateHostAliases(spec, `${path}.hostAliases`);
  if (spec.preemptionPolicy !== undefined) {
    yield* oneOf(`${path}.preemptionPolicy`, spec.preemptionPolicy, ['PreemptLowerPriority', 'Never']);
  }
  if (spec.overhead !== undefined) yield* validateRequirements({ limits: spec.overhead }, `${path}.overhead`);
  yield* validateOperatingSystem(spec, path);
  if (spec.schedulingGroup !== undefined)
    yield* ratcheted(
      dnsSubdomain(`${path}.schedulingGroup.podGroupName`, spec.schedulingGroup.podGroupName ?? ''),
    );
  yield* validateEnvFiles(spec, path);
}

function* validateAllContainers(
  spec: PodSpec,
  path: string,
  { isPod, claims = [] }: PodSpecRules,
  volumes: Map<string, Volume>,
): Errors {
  // A StatefulSet's volume claim template overrides a volume with the same name, just as it does in the
  // StatefulSet's pods.
  for (const name of claims) volumes.set(name, { name, persistentVolumeClaim: { claimName: name } });
  const context: PodContext = {
    volumes,
    graceSeconds: spec.terminationGracePeriodSeconds,
    restartPolicy: spec.restartPolicy,
    system: spec.os?.name,
    hasOwnUsers: spec.hostUsers === false,
    claims: (spec.resourceClaims ?? []).map(({ name }) => name),
    isPod,
  };
  const { initContainers = [], ephemeralContainers = [] } = spec;
  const containers = spec.containers ?? [];
  yield* validateContainers(containers, context, `${path}.containers`);
  yield* validateInitContainers(initContainers, containers, context, `${path}.initContainers`);
  const others = [...containers, ...initContainers];
  yield* validateEphemeralContainers(ephemeralContainers, others, context, `${path}.ephemeralContainers`);
}

/**
 * With hostNetwork, `hostPort` must equal `containerPort`. A template may omit `hostPort`, because it is
 * defaulted in the pods.
 */
function* validateHostNetworkPorts(spec: PodSpec, path: string, isPod: boolean): Errors {
  if (spec.hostNetwork !== true) return;
  for (const [index, container] of (spec.containers ?? []).entries()) {
    for (const [i, { hostPort = 0, containerPort }] of (container.ports ?? []).entries()) {
      if (hostPort === containerPort || (!isPod && hostPort === 0)) continue;
      const at = `${path}.containers[${index}].ports[${i}].hostPort`;
      yield invalid(at, hostPort, 'must match `containerPort` when `hostNetwork` is true');
    }
  }
}

const NAMESERVERS_MAX = 3;
const SEARCHES_MAX = 32;
const SEARCH_CHARACTERS_MAX = 2048;

function* validateDns(config: PodDNSConfig | undefined, policy: string | undefined, path: string): Errors {
  const { nameservers = [], searches = [], options = [] } = config ?? {};
  const servers = `${path}.nameservers`;
  if (policy === 'None' && nameservers.length === 0) {
    yield config === undefined
      ? required(path, 'must provide `dnsConfig` when `dnsPolicy` is None')
      : required(servers, 'must provide at least one DNS nameserver when `dnsPolicy` is None');
    return;
  }
  if (nameservers.length > NAMESERVERS_MAX)
    yield invalid(servers, nameservers, `must not have more than ${NAMESERVERS_MAX} nameservers`);
  for (const [server, at] of withPaths(nameservers, servers)) yield* ipAddress(at, server);
  if (searches.length > SEARCHES_MAX) {
    yield invalid(`${path}.searches`, searches, `must not have more than ${SEARCHES_MAX} search paths`);
  }
  if (searches.join(' ').length > SEARCH_CHARACTERS_MAX) {
    const why = `must not have more than ${SEARCH_CHARACTERS_MAX} characters (including spaces) in the search list`;
    yield invalid(`${path}.searches`, searches, why);
  }
  for (const [index, search] of searches.entries()) {
    if (search === '.') continue;
    const name = search.replace(/\.$/, '');
    yield* ratcheted(because(`${path}.searches[${index}]`, name, searchDomainErrors(name)));
  }
  for (const [index, option] of options.entries()) {
    if (!option.name) yield required(`${path}.options[${index}]`, 'must not be empty');
  }
}

function* validateGates(spec: PodSpec, path: string): Errors {
  for (const [index, gate] of (spec.readinessGates ?? []).entries()) {
    yield* qualifiedName(`${path}.readinessGates[${index}].conditionType`, gate.conditionType);
  }
  const seen = new Set<string>();
  for (const [index, { name }] of (spec.schedulingGates ?? []).entries()) {
    yield* qualifiedName(`${path}.schedulingGates[${index}]`, name);
    yield* unique(`${path}.schedulingGates[${index}]`, name, seen);
  }
}

function* validateNames(spec: PodSpec, path: string): Errors {
  if (spec.serviceAccountName) yield* dnsSubdomain(`${path}.serviceAccountName`, spec.serviceAccountName);
  if (spec.nodeName) yield* dnsSubdomain(`${path}.nodeName`, spec.nodeName);
  const deadline = spec.activeDeadlineSeconds;
  if (deadline !== undefined && (deadline < 1 || deadline > DEADLINE_MAX)) {
    yield invalid(
      `${path}.activeDeadlineSeconds`,
      deadline,
      `must be between 1 and ${DEADLINE_MAX}, inclusive`,
    );
  }
  if (spec.hostname) yield* dnsLabel(`${path}.hostname`, spec.hostname);
  if (spec.subdomain) yield* dnsLabel(`${path}.subdomain`, spec.subdomain);
  if (spec.priorityClassName) yield* dnsSubdomain(`${path}.priorityClassName`, spec.priorityClassName);
  if (spec.runtimeClassName !== undefined)
    yield* dnsSubdomain(`${path}.runtimeClassName`, spec.runtimeClassName);
}

const HOSTNAME_BYTES_MAX = 64;

function* validateHostnameOverride(spec: PodSpec, path: string): Errors {
  const name = spec.hostnameOverride;
  if (name === undefined) return;
  if (spec.setHostnameAsFQDN === true)
    yield forbidden(path, 'may not be specified when setHostnameAsFQDN is true');
  if (spec.hostNetwork === true) yield forbidden(path, 'may not be specified when hostNetwork is true');
  if (name.length > HOSTNAME_BYTES_MAX) yield tooLong(path, HOSTNAME_BYTES_MAX);
  yield* dnsSubdomain(path, name);
}

function* validatePodNetwork({ podNetwork, hostNetwork }: PodSpec, path: string): Errors {
  const error = forbidden(path, 'the NetworkIsolatedPods feature gate is disabled');
  if (podNetwork !== 'Default') yield* ratcheted(unlessEnabled('NetworkIsolatedPods', [error]));
  if (hostNetwork === true) yield forbidden(path, 'may not be set when hostNetwork is true');
  yield* optionalOneOf(path, podNetwork, ['Default', 'Isolated']);
}

function usesFiles({ env }: AnyContainer): boolean {
  return env?.some(({ valueFrom }) => valueFrom?.fileKeyRef !== undefined) === true;
}

/**
 * Checks that each `fileKeyRef` references an emptyDir volume, which is where init containers write
 * environment files.
 */
function* validateEnvFiles(spec: PodSpec, path: string): Errors {
  if (!someContainer(spec, usesFiles)) return;
  for (const [at, { env }] of containersOf(spec)) {
    for (const [index, { valueFrom }] of (env ?? []).entries()) {
      const name = valueFrom?.fileKeyRef?.volumeName;
      if (name === undefined) continue;
      const field = `${path}.${at}.env[${index}].valueFrom.fileKeyRef.volumeName`;
      const volume = spec.volumes?.find((one) => one.name === name);
      if (volume === undefined) yield fieldNotFound(field, name);
      else if (volume.emptyDir === undefined)
        yield invalid(field, name, 'referenced volume must be of type emptyDir');
    }
  }
}

function* validateHostAliases(spec: PodSpec, path: string): Errors {
  for (const [{ ip, hostnames }, at] of withPaths(spec.hostAliases, path)) {
    yield* ipAddress(`${at}.ip`, ip);
    for (const [name, field] of withPaths(hostnames, `${at}.hostnames`)) yield* dnsSubdomain(field, name);
  }
}

export function* validatePodTemplateSpec(
  template: PodTemplateSpec,
  path: string,
  claims?: readonly string[],
): Errors {
  yield* validateLabels(template.metadata?.labels, `${path}.labels`);
  const { annotations } = template.metadata ?? {};
  yield* validateAnnotations(annotations, `${path}.annotations`);
  if (annotations !== undefined)
    yield* validatePodAnnotations(annotations, template.spec, `${path}.annotations`);
  yield* validatePodSpec(template.spec, `${path}.spec`, { isPod: false, claims });
  if (template.metadata !== undefined)
    yield* validateProfilesMatch(template.metadata, template.spec, `${path}.spec`);
  if ((template.spec.ephemeralContainers ?? []).length > 0) {
    yield forbidden(`${path}.spec.ephemeralContainers`, 'ephemeral containers not allowed in pod template');
  }
}
