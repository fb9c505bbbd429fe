import { type EndpointSlice, endpointsForTraffic, type Service } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { DEFAULT_CLUSTER_DOMAIN } from '@kubelab/component-base/default-networks';
import { ipFamilyOf } from '@kubelab/component-base/ip';
import type { Target } from './routes.ts';

export interface ServiceSources {
  service(key: string): DeepReadonly<Service> | undefined;
  slices(key: string): readonly DeepReadonly<EndpointSlice>[];
  readonly place?: Place | undefined;
}

/** Describes the cluster and the node on which this controller runs. */
export interface Place {
  readonly clusterDomain: string;
  /**
   * The node's IP addresses. This controller connects to pods from these addresses, so that NetworkPolicies
   * can distinguish it from the kubelet.
   */
  readonly nodeIps: readonly string[];
}

/** Limits the recursion, because ExternalName Services may refer to each other in a cycle. */
const ALIASES_MAX = 8;

/**
 * Returns the endpoints of a Service port, given by name or number. If an ExternalName Service points to
 * another Service in the cluster, that Service's endpoints are returned. DNS cannot be used for this, because
 * the node's resolver does not know cluster names.
 */
export function targetsOf(
  sources: ServiceSources,
  key: string,
  wanted: string | number | undefined,
  aliasCount = 0,
  hostname?: string,
): Target[] {
  const spec = sources.service(key)?.spec;
  const port = spec?.ports?.find(({ name, port: number }) => name === wanted || number === wanted);
  if (spec?.type !== 'ExternalName') {
    // The name of a headless Service resolves directly to its pods, so the port is not translated.
    if (aliasCount > 0 && spec?.clusterIP === 'None')
      return endpointsOf(sources, key, () => Number(wanted), hostname);
    if (port === undefined) return [];
    return endpointsOf(
      sources,
      key,
      ({ ports }) => ports?.find(({ name }) => (name ?? '') === (port.name ?? ''))?.port,
    );
  }
  const number = port?.port ?? Number(wanted ?? 80);
  if (Number.isNaN(number) || aliasCount === ALIASES_MAX) return [];
  return targetsAt(sources, spec.externalName ?? '', number, aliasCount);
}

/** Returns the endpoints behind a host name, which may be that of a Service. */
export function targetsAt(sources: ServiceSources, host: string, number: number, aliasCount = 0): Target[] {
  const domain = `.${sources.place?.clusterDomain ?? DEFAULT_CLUSTER_DOMAIN}`;
  const whole = host.replace(/\.$/, '');
  const short = whole.endsWith(domain) ? whole.slice(0, -domain.length) : whole;
  const [, pod, name, namespace] = /^(?:([^.]+)\.)?([^.]+)\.([^.]+)\.svc$/.exec(short) ?? [];
  // The host's names are in the node's /etc/hosts, where a name with a final dot does not match.
  if (name === undefined) return [{ host: whole.endsWith('.internal') ? whole : host, port: number }];
  return targetsOf(sources, `${namespace}/${name}`, number, aliasCount + 1, pod);
}

/** Returns the ready endpoints or, if there are none, the terminating endpoints that are still serving. */
function endpointsOf(
  sources: ServiceSources,
  key: string,
  portOf: (slice: DeepReadonly<EndpointSlice>) => number | undefined,
  hostname?: string,
): Target[] {
  const candidates = sources.slices(key).flatMap((slice) => {
    const port = portOf(slice);
    if (port === undefined || slice.addressType === 'FQDN') return [];
    const localAddress = sources.place?.nodeIps.find((ip) => ipFamilyOf(ip) === slice.addressType);
    return (slice.endpoints ?? []).flatMap(({ addresses: [host], conditions, targetRef, hostname: own }) => {
      if (host === undefined || (hostname !== undefined && hostname !== own)) return [];
      const from = localAddress !== undefined && targetRef?.kind === 'Pod' ? { localAddress } : {};
      return [{ target: { host, port, ...from }, conditions }];
    });
  });
  return endpointsForTraffic(candidates)
    .map(({ target }) => target)
    .toSorted((a, b) => `${a.host}:${a.port}`.localeCompare(`${b.host}:${b.port}`));
}
