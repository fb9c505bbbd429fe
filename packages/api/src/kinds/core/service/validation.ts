import { duplicate, forbidden, invalid, required, validateEach, withPaths } from '../../../field-errors.ts';
import type { Service, ServiceSpec } from '../../../generated/types.ts';
import { addressFamily, cidr, ipAddress, reachableIp } from '../../shared/addresses.ts';
import {
  dnsSubdomain,
  type Errors,
  immutable,
  NONE,
  oneOf,
  optionalOneOf,
  portNumber,
  qualifiedName,
} from '../../shared/checks.ts';
import { validateLabels } from '../../shared/labels.ts';
import { reportedAddresses, validateHostname } from '../../shared/load-balancer.ts';
import { validatePorts } from './ports.ts';
import { isExternallyAccessible, needsClusterIP, needsHealthCheck } from './strategy.ts';

const TYPES = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'];
const AFFINITY_SECONDS_MAX = 86_400;
const TRAFFIC = ['Cluster', 'Local'];

export const TOPOLOGY_HINTS = 'service.kubernetes.io/topology-aware-hints';
const TOPOLOGY_MODE = 'service.kubernetes.io/topology-mode';
const SOURCE_RANGES = 'service.beta.kubernetes.io/load-balancer-source-ranges';

export function* validateService({ metadata, spec }: Service, old?: Service): Errors {
  const isHeadless = spec.clusterIP === 'None';
  const { [TOPOLOGY_MODE]: mode, [TOPOLOGY_HINTS]: hints } = metadata.annotations ?? {};
  if (mode !== undefined && hints !== undefined && mode !== hints) {
    const why = `must match annotations[${TOPOLOGY_HINTS}] when both are specified`;
    yield invalid(`metadata.annotations[${TOPOLOGY_MODE}]`, mode, why);
  }
  if ((spec.ports ?? []).length === 0 && !isHeadless && spec.type !== 'ExternalName')
    yield required('spec.ports');
  yield* validateType(spec, isHeadless);
  yield* validatePorts(spec);
  yield* validateLabels(spec.selector, 'spec.selector');
  yield* validateAffinity(spec);
  yield* validateClusterIPs(spec, old?.spec);
  yield* validateEach(spec.externalIPs, 'spec.externalIPs', (ip, path) =>
    validateExternalIp(ip, path, old?.spec),
  );
  yield* oneOf('spec.type', spec.type, TYPES);
  yield* validateLoadBalancer(spec, metadata.annotations?.[SOURCE_RANGES], old);
  yield* validateTraffic(spec);
  if (old !== undefined) yield* validateServiceUpdate(spec, old.spec);
}

function* validateType(spec: ServiceSpec, isHeadless: boolean): Errors {
  if (isHeadless && (spec.type === 'LoadBalancer' || spec.type === 'NodePort')) {
    yield invalid('spec.clusterIPs[0]', 'None', `may not be set to 'None' for ${spec.type} services`);
  }
  if (spec.type !== 'ExternalName') return;
  for (const field of ['clusterIPs', 'ipFamilies', 'ipFamilyPolicy'] as const) {
    const value = spec[field];
    if (value !== undefined && value.length > 0)
      yield forbidden(`spec.${field}`, 'may not be set for ExternalName services');
  }
  const name = (spec.externalName ?? '').replace(/\.$/, '');
  if (name === '') yield required('spec.externalName');
  else yield* dnsSubdomain('spec.externalName', name);
}

function* validateAffinity(spec: ServiceSpec): Errors {
  yield* oneOf('spec.sessionAffinity', spec.sessionAffinity, ['ClientIP', 'None']);
  const path = 'spec.sessionAffinityConfig';
  if (spec.sessionAffinity === 'None' && spec.sessionAffinityConfig !== undefined) {
    yield forbidden(path, 'must not be set when session affinity is None');
  }
  if (spec.sessionAffinity !== 'ClientIP') return;
  const seconds = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds;
  if (seconds === undefined) yield required(path, 'when session affinity type is ClientIP');
  else if (seconds <= 0 || seconds > AFFINITY_SECONDS_MAX) {
    const why = `must be greater than 0 and less than ${AFFINITY_SECONDS_MAX}`;
    yield invalid(`${path}.clientIP.timeoutSeconds`, seconds, why);
  }
}

/**
 * Validates the cluster IPs and IP families. The allocator calls this too, before it fills in the rest of
 * them.
 */
export function* validateClusterIPs(spec: ServiceSpec, old: ServiceSpec | undefined): Errors {
  if (spec.type === 'ExternalName') return;
  const { clusterIP = '', clusterIPs = [], ipFamilies = [] } = spec;
  const path = 'spec.clusterIPs';
  if (clusterIP === '' && clusterIPs.length > 0)
    yield invalid(path, clusterIPs, 'must be empty when `clusterIP` is not specified');
  else if (clusterIP !== '' && clusterIPs.length === 0) yield required(path);
  else if (clusterIP !== '' && clusterIPs[0] !== clusterIP)
    yield invalid(path, clusterIPs, 'first value must match `clusterIP`');
  for (const [index, family] of ipFamilies.entries()) {
    yield* oneOf(`spec.ipFamilies[${index}]`, family, ['IPv4', 'IPv6']);
    if (ipFamilies.indexOf(family) !== index) yield duplicate(`spec.ipFamilies[${index}]`, family);
  }
  const policies = ['PreferDualStack', 'RequireDualStack', 'SingleStack'];
  yield* optionalOneOf('spec.ipFamilyPolicy', spec.ipFamilyPolicy, policies);
  const found = [...validateAddresses(clusterIPs, path, old?.clusterIPs)];
  yield* found;
  if (clusterIPs.length > 2) yield invalid(path, clusterIPs, 'may only hold up to 2 values');
  if (found.length === 0 && clusterIPs[0] !== 'None') yield* validateFamilies(clusterIPs, ipFamilies, path);
}

function* validateAddresses(clusterIPs: readonly string[], path: string, known?: readonly string[]): Errors {
  for (const [index, ip] of clusterIPs.entries()) {
    if (index > 0 || ip !== 'None') yield* ipAddress(`${path}[${index}]`, ip, known);
    else if (clusterIPs.length > 1)
      yield invalid(path, clusterIPs, "'None' must be the first and only value");
  }
}

/**
 * Checks that there is at most one address of each IP family, and that the addresses are in the order of
 * `ipFamilies`.
 */
function* validateFamilies(ips: readonly string[], families: readonly string[], path: string): Errors {
  const actual = ips.map((ip) => (addressFamily(ip) === 6 ? 'IPv6' : 'IPv4'));
  if (ips.length > 1 && new Set(actual).size < 2)
    yield invalid(path, ips, 'may specify no more than one IP for each IP family');
  for (const [index, family] of families.entries()) {
    const ip = ips[index];
    if (ip === undefined || actual[index] === family) continue;
    if (family !== 'IPv4' && family !== 'IPv6') continue;
    yield invalid(
      `${path}[${index}]`,
      ip,
      `expected an ${family} value as indicated by \`ipFamilies[${index}]\``,
    );
  }
}

function* validateExternalIp(ip: string, path: string, old: ServiceSpec | undefined): Errors {
  const found = ipAddress(path, ip, old?.externalIPs);
  yield* found === NONE ? reachableIp(path, ip) : found;
}

/**
 * Validates the load balancer fields. `annotation` is the legacy form of `loadBalancerSourceRanges`, and is
 * used if that field is empty.
 */
function* validateLoadBalancer(spec: ServiceSpec, annotation: string | undefined, old?: Service): Errors {
  const known = old?.spec.loadBalancerSourceRanges ?? [];
  const isBalancer = spec.type === 'LoadBalancer';
  const ranges = spec.loadBalancerSourceRanges ?? [];
  if (!isBalancer) {
    const why = "may only be used when `type` is 'LoadBalancer'";
    if (ranges.length > 0) yield forbidden('spec.LoadBalancerSourceRanges', why);
    if (spec.allocateLoadBalancerNodePorts !== undefined)
      yield forbidden('spec.allocateLoadBalancerNodePorts', why);
    if (spec.loadBalancerClass !== undefined) yield forbidden('spec.loadBalancerClass', why);
  }
  for (const [index, range] of ranges.entries())
    if (!known.includes(range)) yield* cidr(`spec.LoadBalancerSourceRanges[${index}]`, range.trim());
  if (ranges.length === 0 && annotation !== undefined) {
    const path = `metadata.annotations[${SOURCE_RANGES}]`;
    if (!isBalancer) yield forbidden(path, "may only be used when `type` is 'LoadBalancer'");
    if (annotation.trim() !== '' && annotation !== old?.metadata.annotations?.[SOURCE_RANGES])
      for (const range of annotation.split(',')) yield* cidr(path, range.trim());
  }
  if (isBalancer && spec.loadBalancerClass !== undefined)
    yield* qualifiedName('spec.loadBalancerClass', spec.loadBalancerClass);
}

function* validateTraffic(spec: ServiceSpec): Errors {
  const external = spec.externalTrafficPolicy;
  if (isExternallyAccessible(spec)) yield* oneOf('spec.externalTrafficPolicy', external, TRAFFIC);
  else if (external) {
    yield invalid(
      'spec.externalTrafficPolicy',
      external,
      'may only be set for externally-accessible services',
    );
  }
  if (spec.healthCheckNodePort && !needsHealthCheck(spec)) {
    const why = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
    yield invalid('spec.healthCheckNodePort', spec.healthCheckNodePort, why);
  } else if (spec.healthCheckNodePort)
    yield* portNumber('spec.healthCheckNodePort', spec.healthCheckNodePort);
  if (needsClusterIP(spec) || spec.internalTrafficPolicy !== undefined)
    yield* oneOf('spec.internalTrafficPolicy', spec.internalTrafficPolicy, TRAFFIC);
  const distributions = ['PreferClose', 'PreferSameZone', 'PreferSameNode'];
  yield* optionalOneOf('spec.trafficDistribution', spec.trafficDistribution, distributions);
}

/**
 * Rejects changes to immutable fields. Cluster IPs can only change when the type changes to or from
 * ExternalName.
 */
function* validateServiceUpdate(spec: ServiceSpec, old: ServiceSpec): Errors {
  if (needsClusterIP(spec) && needsClusterIP(old)) {
    yield* validateChangedAddresses(spec, old);
    if (!isHeadless(spec) && !isHeadless(old)) yield* validateChangedFamilies(spec, old);
  }
  if (
    needsHealthCheck(spec) &&
    needsHealthCheck(old) &&
    spec.healthCheckNodePort !== old.healthCheckNodePort
  ) {
    yield forbidden('spec.healthCheckNodePort', 'field is immutable');
  }
  if (spec.type === 'LoadBalancer' && old.type === 'LoadBalancer') {
    for (const error of immutable('spec.loadBalancerClass', spec.loadBalancerClass, old.loadBalancerClass)) {
      yield { ...error, detail: 'may not change once set' };
    }
  }
}

function isHeadless({ clusterIP, clusterIPs }: ServiceSpec): boolean {
  return (clusterIPs?.[0] ?? clusterIP) === 'None';
}

/**
 * Validates a change to `clusterIPs`. The secondary IP may be added or removed, but removing it requires
 * `ipFamilyPolicy: SingleStack`.
 */
function* validateChangedAddresses(spec: ServiceSpec, old: ServiceSpec): Errors {
  if (isHeadless(spec) && isHeadless(old)) return;
  const [before, after] = [addressesOf(old), addressesOf(spec)];
  if (before.length > 0 && after.length === 0)
    yield invalid('spec.clusterIPs[0]', after, 'primary clusterIP can not be unset');
  for (const index of changedIndexes(before, after))
    yield invalid(`spec.clusterIPs[${index}]`, after, 'may not change once set');
  if (before.length > 1 && after.length === 1 && spec.ipFamilyPolicy !== 'SingleStack') {
    const why = "must be set to 'SingleStack' when releasing the secondary clusterIP";
    yield invalid('spec.ipFamilyPolicy', spec.ipFamilyPolicy, why);
  }
}

function addressesOf({ clusterIP, clusterIPs }: ServiceSpec): readonly string[] {
  return clusterIPs ?? (clusterIP ? [clusterIP] : []);
}

/**
 * Returns the indexes at which the two lists differ. If the lists have different lengths, only their first
 * elements are compared.
 */
function changedIndexes(before: readonly string[], after: readonly string[]): number[] {
  const compared = before.length === after.length ? before.length : Math.min(before.length, after.length, 1);
  return before.slice(0, compared).flatMap((value, index) => (after[index] === value ? [] : [index]));
}

function* validateChangedFamilies(spec: ServiceSpec, old: ServiceSpec): Errors {
  const [before, after] = [old.ipFamilies ?? [], spec.ipFamilies ?? []];
  const path = 'spec.ipFamilies[0]';
  if (before.length > after.length && addressesOf(spec).length === 0)
    yield invalid(path, after, 'primary ipFamily can not be unset');
  // If the number of IP families has also changed, the error shows the cluster IPs instead of the families,
  // as in upstream.
  const shown = before.length === after.length ? after : addressesOf(spec);
  for (const _ of changedIndexes(before, after)) yield invalid(path, shown, 'may not change once set');
  if (before.length > 1 && after.length === 1 && spec.ipFamilyPolicy !== 'SingleStack') {
    const why = "must be set to 'SingleStack' when releasing the secondary ipFamily";
    yield invalid('spec.ipFamilyPolicy', spec.ipFamilyPolicy, why);
  }
}

const IP_MODES = ['Proxy', 'VIP'];

export function* validateServiceStatus({ spec, status }: Service, old: Service): Errors {
  const list = status?.loadBalancer?.ingress ?? [];
  if (spec.type !== 'LoadBalancer' && list.length > 0) {
    yield forbidden('status.loadBalancer.ingress', "may only be used when `spec.type` is 'LoadBalancer'");
    return;
  }
  const known = reportedAddresses(old);
  for (const [{ ip, ipMode, hostname }, at] of withPaths(list, 'status.loadBalancer.ingress')) {
    if (ip) yield* ipAddress(`${at}.ip`, ip, known);
    if (ipMode === undefined) {
      if (ip) yield required(`${at}.ipMode`, 'must be specified when `ip` is set');
    } else if (!ip) yield forbidden(`${at}.ipMode`, 'may not be specified when `ip` is not set');
    else yield* optionalOneOf(`${at}.ipMode`, ipMode, IP_MODES);
    yield* validateHostname(hostname, `${at}.hostname`);
  }
}
