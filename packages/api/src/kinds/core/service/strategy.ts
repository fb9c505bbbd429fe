/**
 * When a Service is updated, its allocated IPs and ports are kept, unless its new type does not use them
 * (upstream's `patchAllocatedValues` and `dropTypeDependentFields`).
 */
import type { Service, ServiceSpec } from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { keepNodePorts } from './ports.ts';

export function prepareService({ spec }: Service): void {
  if (spec.clusterIP && (spec.clusterIPs ?? []).length === 0) spec.clusterIPs = [spec.clusterIP];
}

export function prepareServiceUpdate(service: Service, old: Service): void {
  keepAllocated(service.spec, old.spec);
  normalizeClusterIPs(service.spec, old.spec);
  // A Service that was stored before Kubernetes 1.20 has only `clusterIP`.
  if (old.spec.clusterIPs === undefined && needsClusterIP(service.spec)) prepareService(service);
  dropWhatTypeNoLongerHas(service.spec, old.spec);
  if (service.spec.type !== 'LoadBalancer') service.status = { ...service.status, loadBalancer: {} };
}

/**
 * If an update changes or clears only `clusterIP`, makes the same change to `clusterIPs`, because `clusterIP`
 * must equal `clusterIPs[0]`.
 */
function normalizeClusterIPs(spec: ServiceSpec, old: ServiceSpec): void {
  const isCleared = old.clusterIP && !spec.clusterIP;
  const isChanged = spec.clusterIP !== old.clusterIP;
  if (!isChanged && !spec.clusterIPs?.length && old.clusterIPs) spec.clusterIPs = old.clusterIPs;
  const isListSame = semanticEqual(spec.clusterIPs, old.clusterIPs);
  if (isCleared && isListSame) delete spec.clusterIPs;
  else if (isChanged && isListSame && spec.clusterIP) spec.clusterIPs = [spec.clusterIP];
}

function keepAllocated(spec: ServiceSpec, old: ServiceSpec): void {
  if (needsClusterIP(spec) && needsClusterIP(old)) {
    spec.clusterIP ||= old.clusterIP;
    if (!spec.clusterIPs?.length) spec.clusterIPs = old.clusterIPs;
    spec.ipFamilyPolicy ??= old.ipFamilyPolicy;
  }
  if (needsNodePort(spec) && needsNodePort(old)) keepNodePorts(spec, old);
  if (needsHealthCheck(spec) && needsHealthCheck(old)) spec.healthCheckNodePort ||= old.healthCheckNodePort;
}

/**
 * Removes the fields that the Service's new type does not use. If the user changed such a field, it is left
 * for validation to check.
 */
function dropWhatTypeNoLongerHas(spec: ServiceSpec, old: ServiceSpec): void {
  if (needsClusterIP(old) && !needsClusterIP(spec)) {
    if (spec.clusterIP === old.clusterIP && semanticEqual(spec.clusterIPs, old.clusterIPs)) {
      delete spec.clusterIP;
      delete spec.clusterIPs;
    }
    for (const field of ['ipFamilies', 'ipFamilyPolicy'] as const)
      if (semanticEqual(spec[field], old[field])) delete spec[field];
  }
  if (allowsNodePorts(old) && !allowsNodePorts(spec)) {
    const { ports = [] } = spec;
    if (ports.every(({ nodePort }) => !nodePort || old.ports?.some((port) => port.nodePort === nodePort)))
      for (const port of ports) delete port.nodePort;
  }
  if (
    needsHealthCheck(old) &&
    !needsHealthCheck(spec) &&
    spec.healthCheckNodePort === old.healthCheckNodePort
  ) {
    delete spec.healthCheckNodePort;
  }
  if (isExternallyAccessible(old) && !isExternallyAccessible(spec)) {
    if (spec.externalTrafficPolicy === old.externalTrafficPolicy) delete spec.externalTrafficPolicy;
  }
  if (old.type === 'LoadBalancer' && spec.type !== 'LoadBalancer') {
    for (const field of ['allocateLoadBalancerNodePorts', 'loadBalancerClass'] as const) {
      if (spec[field] === old[field]) delete spec[field];
    }
  }
}

export function needsClusterIP(spec: ServiceSpec): boolean {
  return spec.type === 'ClusterIP' || spec.type === 'NodePort' || spec.type === 'LoadBalancer';
}

export function allowsNodePorts({ type }: ServiceSpec): boolean {
  return type === 'NodePort' || type === 'LoadBalancer';
}

/** Whether ports without a node port get one. */
export function needsNodePort(spec: ServiceSpec): boolean {
  if (spec.type === 'NodePort') return true;
  return spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts !== false;
}

export function needsHealthCheck(spec: ServiceSpec): boolean {
  return spec.type === 'LoadBalancer' && spec.externalTrafficPolicy === 'Local';
}

export function isExternallyAccessible(spec: ServiceSpec): boolean {
  if (spec.type === 'LoadBalancer' || spec.type === 'NodePort') return true;
  return spec.type === 'ClusterIP' && (spec.externalIPs ?? []).length > 0;
}
