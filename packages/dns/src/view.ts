import { EndpointSlice, isEndpointReady, Namespace, Pod, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import { type ClusterView, dashedAddress } from '@kubelab/api/dns-zone';
import type { InformerFactory } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';

const BY_SERVICE = 'service';
const BY_ADDRESS = 'address';
/**
 * Queries are answered after this long even if the caches are empty, so that external names resolve while the
 * API is down.
 */
export const SYNC_MS = 5000;

type HasPod = (namespace: string, address: string) => boolean;

export interface Cluster extends ClusterView {
  /** Returns the names that an address has in the cluster's domain. */
  reverse(address: string, domain: string): readonly string[];
  hasSynced(): boolean;
  /** Starts to watch pods, which only `pods verified` needs. */
  watchPods(): Promise<HasPod>;
}

/** Starts the informers, and returns a view of their caches with an index for reverse lookups. */
export function watchCluster(informers: InformerFactory, clock: Clock, signal: AbortSignal): Cluster {
  const services = informers.of(Service);
  const slices = informers.of(EndpointSlice);
  const namespaces = informers.of(Namespace);
  services.addIndex(BY_ADDRESS, ({ spec }) =>
    (spec.clusterIPs ?? [spec.clusterIP ?? 'None']).filter((address) => address !== 'None'),
  );
  slices.addIndex(BY_SERVICE, ({ metadata }) => [
    `${metadata.namespace}/${metadata.labels?.[SERVICE_NAME_LABEL]}`,
  ]);
  slices.addIndex(BY_ADDRESS, ({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }) => addresses));
  informers.start(signal);

  let watchingPods: Promise<HasPod> | undefined;
  async function watchPods(): Promise<HasPod> {
    const pods = informers.of(Pod);
    pods.addIndex(BY_ADDRESS, ({ metadata, status }) =>
      (status?.podIPs ?? []).map(({ ip }) => `${metadata.namespace}/${ip}`),
    );
    informers.start(signal);
    await Promise.race([informers.waitForSync(signal), clock.sleep(SYNC_MS, signal)]);
    return (namespace, address) => pods.byIndex(BY_ADDRESS, `${namespace}/${address}`).length > 0;
  }

  return {
    service: (namespace, name) => services.get(`${namespace}/${name}`),
    slices: (namespace, service) => slices.byIndex(BY_SERVICE, `${namespace}/${service}`),
    hasNamespace: (name) => namespaces.get(name) !== undefined,
    hasSynced: () => [services, slices, namespaces].every((informer) => informer.hasSynced()),
    watchPods: () => (watchingPods ??= watchPods()),
    reverse(address, domain) {
      const service = services.byIndex(BY_ADDRESS, address)[0];
      if (service !== undefined)
        return [`${service.metadata.name}.${service.metadata.namespace}.svc.${domain}`];
      const names = slices.byIndex(BY_ADDRESS, address).flatMap(({ metadata, endpoints }) => {
        const owner = metadata.labels?.[SERVICE_NAME_LABEL];
        if (owner === undefined) return [];
        return (endpoints ?? [])
          .filter((endpoint) => endpoint.addresses.includes(address) && isEndpointReady(endpoint))
          .map(
            ({ hostname }) =>
              `${hostname ?? dashedAddress(address)}.${owner}.${metadata.namespace}.svc.${domain}`,
          );
      });
      return [...new Set(names)];
    },
  };
}
