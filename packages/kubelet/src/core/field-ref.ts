/** The downward API, which exposes pod fields and container resources as text. */
import { amountOf, type ResourceFieldSelector } from '@kubelab/api';
import { limitOf } from './resources.ts';
import type { ContainerSpec, PodObject } from './types.ts';

export interface FieldContext {
  readonly pod: PodObject;
  /** The pod's IP addresses, with the primary address first. */
  readonly podIps: readonly string[];
  readonly hostIps: readonly string[];
  /** The node's allocatable resources, which are used in place of limits that are not set. */
  readonly allocatable: {
    readonly cpuMillis: number;
    readonly memoryBytes: number;
    readonly ephemeralStorageBytes?: number;
  };
}

const KEYED_FIELD = /^metadata\.(labels|annotations)\['(.+)'\]$/;

/** Returns the value of a field path as text, or undefined if the path is unknown. */
export function fieldValue(path: string, { pod, podIps, hostIps }: FieldContext): string | undefined {
  const keyed = KEYED_FIELD.exec(path);
  if (keyed !== null) {
    const map = keyed[1] === 'labels' ? pod.metadata.labels : pod.metadata.annotations;
    return new Map(Object.entries(map ?? {})).get(keyed[2] ?? '') ?? '';
  }
  switch (path) {
    case 'metadata.name':
      return pod.metadata.name;
    case 'metadata.namespace':
      return pod.metadata.namespace ?? '';
    case 'metadata.uid':
      return pod.metadata.uid;
    case 'metadata.labels':
      return formatMap(pod.metadata.labels);
    case 'metadata.annotations':
      return formatMap(pod.metadata.annotations);
    case 'spec.host': // the field's former name
    case 'spec.nodeName':
      return pod.spec.nodeName ?? '';
    case 'spec.serviceAccountName':
      return pod.spec.serviceAccountName ?? '';
    case 'status.hostIP':
      return hostIps[0] ?? '';
    case 'status.hostIPs':
      return hostIps.join(',');
    case 'status.podIP':
      return podIps[0] ?? '';
    case 'status.podIPs':
      return podIps.join(',');
    default:
      return undefined;
  }
}

/** Formats a map as sorted `key="value"` lines, as in downward API files. */
function formatMap(map: Readonly<Record<string, string>> | undefined): string {
  return Object.entries(map ?? {})
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .join('\n');
}

/**
 * Returns a resource field such as `limits.cpu` in units of the divisor, rounded up. If neither the container
 * nor the pod has a limit, the node's allocatable amount is used.
 */
export function resourceFieldValue(
  { resource, divisor }: ResourceFieldSelector,
  container: ContainerSpec,
  { pod, allocatable }: FieldContext,
): string | undefined {
  const [side, ...rest] = resource.split('.');
  const name = rest.join('.');
  if (side !== 'limits' && side !== 'requests') return undefined;
  const { limits, requests } = container.resources ?? {};
  const set = side === 'limits' ? limits?.[name] : (requests?.[name] ?? limits?.[name]);
  const fallbacks: Readonly<Record<string, number | undefined>> = {
    cpu: allocatable.cpuMillis,
    memory: allocatable.memoryBytes,
    'ephemeral-storage': allocatable.ephemeralStorageBytes,
  };
  const fallback = limitOf(pod, container, name) || (fallbacks[name] ?? 0);
  const amount = amountOf(name, set ?? '0') || (side === 'limits' ? fallback : 0);
  const unit = divisor === undefined || divisor === '0' ? amountOf(name, '1') : amountOf(name, divisor);
  return String(Math.ceil(amount / unit));
}
