import type { Container } from '@kubelab/api';
import { type Check, containersOf, named, plural, quoted, sortedSet } from '../check.ts';

/** A pod may not use the host's network, processes or shared memory. */
export const hostNamespaces: Check = {
  id: 'hostNamespaces',
  level: 'baseline',
  since: 0,
  violation({ spec }) {
    const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((field) => spec[field] === true);
    if (shared.length === 0) return undefined;
    return { reason: 'host namespaces', detail: shared.map((field) => `${field}=true`).join(', ') };
  },
};

export const hostPathVolumes: Check = {
  id: 'hostPathVolumes',
  level: 'baseline',
  since: 0,
  violation({ spec }) {
    const names = (spec.volumes ?? [])
      .filter(({ hostPath }) => hostPath !== undefined)
      .map(({ name }) => name);
    return names.length === 0 ? undefined : { reason: 'hostPath volumes', detail: named('volume', names) };
  },
};

export const hostPorts: Check = {
  id: 'hostPorts',
  level: 'baseline',
  since: 0,
  violation(pod) {
    const using = containersOf(pod).map(({ name, ports }) => ({
      name,
      taken: (ports ?? []).flatMap(({ hostPort }) => (hostPort ? [String(hostPort)] : [])),
    }));
    const names = using.filter(({ taken }) => taken.length > 0).map(({ name }) => name);
    if (names.length === 0) return undefined;
    const ports = sortedSet(using.flatMap(({ taken }) => taken));
    const detail = `${named('container', names)} ${uses(names)} ${plural('hostPort', ports.length)} ${ports.join(', ')}`;
    return { reason: 'hostPort', detail };
  },
};

/**
 * Probes and hooks may only target the pod itself. Otherwise a pod could make the kubelet reach addresses
 * that only nodes can reach.
 */
export const hostProbesAndHostLifecycle: Check = {
  id: 'hostProbesAndHostLifecycle',
  level: 'baseline',
  since: 34,
  violation(pod) {
    const using = containersOf(pod).map((container) => ({ name: container.name, hosts: hostsOf(container) }));
    const names = sortedSet(using.filter(({ hosts }) => hosts.length > 0).map(({ name }) => name));
    if (names.length === 0) return undefined;
    const hosts = sortedSet(using.flatMap((one) => one.hosts));
    const what = `${plural('probe or lifecycle host', hosts.length)} ${quoted(hosts)}`;
    return {
      reason: 'probe or lifecycle host',
      detail: `${named('container', names)} ${uses(names)} ${what}`,
    };
  },
};

function hostsOf({ livenessProbe, readinessProbe, startupProbe, lifecycle }: Container): string[] {
  const handlers = [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop];
  return handlers
    .flatMap((handler) => [handler?.httpGet?.host, handler?.tcpSocket?.host])
    .filter((host): host is string => host !== undefined && host !== '');
}

function uses(names: readonly string[]): string {
  return names.length === 1 ? 'uses' : 'use';
}
