import { EndpointSlice, Namespace, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import type { InformerFactory } from '@kubelab/client';
import { type ClusterView, dashedAddress } from '@kubelab/api/dns-zone';

const BY_SERVICE = 'service';
const BY_ADDRESS = 'address';

/** Returns a view that looks up cluster objects in the informer caches, with an index for reverse lookups. */
export function clusterView(
  informers: InformerFactory,
  domain: string,
): ClusterView & { reverse(address: string): string | undefined } {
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

  return {
    service: (namespace, name) => services.get(`${namespace}/${name}`),
    slices: (namespace, service) => slices.byIndex(BY_SERVICE, `${namespace}/${service}`),
    hasNamespace: (name) => namespaces.get(name) !== undefined,
    reverse(address) {
      const service = services.byIndex(BY_ADDRESS, address)[0];
      if (service !== undefined)
        return `${service.metadata.name}.${service.metadata.namespace}.svc.${domain}`;
      const owned = slices.byIndex(BY_ADDRESS, address).flatMap(({ metadata, endpoints }) => {
        const owner = metadata.labels?.[SERVICE_NAME_LABEL];
        const endpoint = endpoints?.find(({ addresses }) => addresses.includes(address));
        if (owner === undefined || endpoint === undefined) return [];
        const label = endpoint.hostname ?? dashedAddress(address);
        const isHeadless = services.get(`${metadata.namespace}/${owner}`)?.spec.clusterIP === 'None';
        return [{ isHeadless, name: `${label}.${owner}.${metadata.namespace}.svc.${domain}` }];
      });
      // Prefer the name under a headless Service, because the pod's peers know it by that name.
      return (owned.find(({ isHeadless }) => isHeadless) ?? owned[0])?.name;
    },
  };
}
