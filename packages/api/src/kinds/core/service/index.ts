import { validateEach } from '../../../field-errors.ts';
import type { Service, ServiceSpec } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { dns1123LabelErrors } from '../../../names.ts';
import { cidrWarnings, ipWarnings } from '../../shared/addresses.ts';
import { balancerAddresses } from '../../shared/load-balancer.ts';
import { joined, labelsText, NONE, type TablePrinter, withNameAndAge } from '../../shared/table.ts';
import { serviceFields } from './fields.ts';
import { serviceQuota } from './quota.ts';
import { isExternallyAccessible, needsClusterIP, prepareService, prepareServiceUpdate } from './strategy.ts';
import { TOPOLOGY_HINTS, validateService, validateServiceStatus } from './validation.ts';

const CLIENT_IP_SECONDS = 10_800;

const servicePrinter: TablePrinter<Service> = withNameAndAge(
  ['Name', 'Type', 'Cluster-IP', 'External-IP', 'Port(s)', 'Age', '|Selector'],
  (service) => [
    service.spec.type ?? '',
    service.spec.clusterIPs?.[0] || service.spec.clusterIP || NONE,
    externalIp(service),
    joined(servicePorts(service)),
    labelsText(service.spec.selector),
  ],
);

/**
 * The rules for Services. Port rules are in `ports.ts`. Cluster IPs and node ports are allocated by the API
 * server, in `services/allocator.ts`.
 */
export const serviceRules: KindRules<Service> = {
  allowsCreateOnUpdate: true,
  nameErrors: dns1123LabelErrors,
  applyDefaults: defaultService,
  firstStatus: () => ({ loadBalancer: {} }),
  prepareForCreate: prepareService,
  prepareForUpdate: prepareServiceUpdate,
  validate: validateService,
  validateStatus: validateServiceStatus,
  warnings: serviceWarnings,
  deletion: { answersWithObject: true },
  fields: serviceFields,
  quota: serviceQuota,
  printer: servicePrinter,
};

/**
 * Sets a Service's defaults. Cluster IPs, IP families and node ports are not set here, because the allocator
 * assigns them.
 */
function defaultService(service: Service): void {
  service.spec ??= {};
  const { spec } = service;
  spec.type ||= 'ClusterIP';
  defaultAffinity(spec);
  for (const port of spec.ports ?? []) {
    port.protocol ||= 'TCP';
    port.targetPort ||= port.port;
  }
  if (needsClusterIP(spec)) spec.internalTrafficPolicy ??= 'Cluster';
  if (spec.type === 'ExternalName') delete spec.internalTrafficPolicy;
  if (isExternallyAccessible(spec)) spec.externalTrafficPolicy ||= 'Cluster';
  if (spec.type === 'LoadBalancer') {
    spec.allocateLoadBalancerNodePorts ??= true;
    for (const ingress of service.status?.loadBalancer?.ingress ?? []) {
      if (ingress.ip) ingress.ipMode ??= 'VIP';
    }
  }
}

function defaultAffinity(spec: ServiceSpec): void {
  spec.sessionAffinity ||= 'None';
  if (spec.sessionAffinity === 'None') delete spec.sessionAffinityConfig;
  if (
    spec.sessionAffinity !== 'ClientIP' ||
    spec.sessionAffinityConfig?.clientIP?.timeoutSeconds !== undefined
  )
    return;
  spec.sessionAffinityConfig = { clientIP: { timeoutSeconds: CLIENT_IP_SECONDS } };
}

function* serviceWarnings({ metadata, spec }: Service): Iterable<string> {
  if (metadata.annotations?.[TOPOLOGY_HINTS] !== undefined)
    yield `annotation ${TOPOLOGY_HINTS} is deprecated, please use service.kubernetes.io/topology-mode instead`;
  if (spec === undefined) return;
  yield* validateEach(spec.clusterIPs, 'spec.clusterIPs', ipWarnings);
  yield* validateEach(spec.externalIPs, 'spec.externalIPs', ipWarnings);
  yield* ipWarnings(spec.loadBalancerIP, 'spec.loadBalancerIP');
  yield* validateEach(spec.loadBalancerSourceRanges, 'spec.loadBalancerSourceRanges', cidrWarnings);
  const hasExternalIps = (spec.externalIPs ?? []).length > 0;
  const isExternalName = spec.type === 'ExternalName';
  if (!isExternalName && spec.clusterIP === 'None') {
    if (spec.loadBalancerIP) yield 'spec.loadBalancerIP is ignored for headless services';
    if (hasExternalIps) yield 'spec.externalIPs is ignored for headless services';
    if (spec.sessionAffinity === 'ClientIP') yield 'spec.SessionAffinity is ignored for headless services';
  } else if (hasExternalIps && isExternalName)
    yield 'spec.externalIPs is ignored when spec.type is "ExternalName"';
  else if (hasExternalIps)
    yield 'spec.externalIPs is deprecated and may no longer be implemented in some clusters';
  if (!isExternalName && spec.externalName)
    yield 'spec.externalName is ignored when spec.type is not "ExternalName"';
  if (spec.trafficDistribution === 'PreferClose')
    yield 'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"';
}

function externalIp({ spec, status }: Service): string {
  if (spec.type === 'ExternalName') return spec.externalName ?? '';
  const external = spec.externalIPs ?? [];
  if (spec.type !== 'LoadBalancer') return joined(external);
  const all = [...balancerAddresses(status), ...external];
  return all.length > 0 ? all.join(',') : '<pending>';
}

/** Formats each port of a Service, such as `80/TCP` or `80:30080/TCP`. */
function servicePorts({ spec }: Service): string[] {
  return (spec.ports ?? []).map(({ port, nodePort, protocol }) => {
    return nodePort ? `${port}:${nodePort}/${protocol}` : `${port}/${protocol}`;
  });
}
