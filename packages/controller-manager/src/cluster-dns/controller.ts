/**
 * Cluster DNS controller — maintains the Service kube-system/kube-dns and its endpoints. In kubelab, DNS runs on every node (upstream runs
 * it as a Deployment), so the endpoints are nodes.
 * Reads: nodes, and the kube-dns Service, Endpoints and EndpointSlices (cache). Writes: those kube-dns objects.
 * Invariants
 *   DNS-1  endpoints are exactly the InternalIPs of the Ready nodes
 */
import {
  ConfigMap,
  Endpoints,
  EndpointSlice,
  newControllerRef,
  Node,
  semanticEqual,
  Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { type IpFamily, ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import type { ControllerManagerFlags } from '../flags.ts';
import type { Cached } from '../shared/objects.ts';
import { onAny } from '../shared/watching.ts';
import { ifFree } from '../shared/writes.ts';
import { corefile, dnsEndpoints, dnsService, dnsSubsets, NAME, NAMESPACE, PORTS } from './plan.ts';

const KEY = `${NAMESPACE}/${NAME}`;
const LABELS = {
  [SERVICE_NAME_LABEL]: NAME,
  'endpointslice.kubernetes.io/managed-by': 'cluster-dns-controller.kubelab',
};

export function clusterDnsController(
  { client, informers }: ControllerDeps,
  {
    'cluster-dns-ip': clusterIp,
    'cluster-domain': clusterDomain,
  }: Pick<ControllerManagerFlags, 'cluster-dns-ip' | 'cluster-domain'>,
): ControllerSpec {
  const only = { namespace: NAMESPACE, fieldSelector: `metadata.name=${NAME}` };
  const addresses = splitList(clusterIp);
  const nodes = informers.of(Node);
  const services = informers.filtered(Service, only);
  const endpoints = informers.filtered(Endpoints, only);
  const slices = informers.filtered(EndpointSlice, {
    namespace: NAMESPACE,
    labelSelector: `kubernetes.io/service-name=${NAME}`,
  });

  return {
    name: 'cluster-dns',
    workers: 1,
    watch(enqueue) {
      enqueue(KEY);
      // Each reconcile scans all nodes, so avoid triggering one for changes to nodes that run no DNS server, such as hollow nodes.
      onAny(
        nodes,
        (node) => addresses.some((ip) => dnsEndpoints([node], ipFamilyOf(ip)).length > 0) && enqueue(KEY),
      );
      onAny(services, () => enqueue(KEY));
      onAny(endpoints, () => enqueue(KEY));
      onAny(slices, () => enqueue(KEY));
    },
    async reconcile() {
      const service = services.get(KEY) ?? (await make());
      // If the Service has a selector, it belongs to a DNS add-on that runs its own pods, so do not modify it.
      if (service === undefined || service.spec.selector !== undefined) return done;
      for (const [index, address] of addresses.entries())
        await writeSlice(
          service,
          index === 0 ? NAME : `${NAME}-${ipFamilyOf(address).toLowerCase()}`,
          ipFamilyOf(address),
        );
      await writeEndpoints();
      return done;
    },
  };

  /**
   * Creates the DNS Service and the Corefile ConfigMap. The ConfigMap is only created together with the Service, so it is not recreated if
   * a user deletes it.
   */
  async function make(): Promise<Cached<Service> | undefined> {
    const service = await ifFree(() => client.create(Service, dnsService(addresses)));
    if (service !== undefined) await ifFree(() => client.create(ConfigMap, corefile(clusterDomain)));
    return service;
  }

  async function writeSlice(service: Cached<Service>, name: string, addressType: IpFamily): Promise<void> {
    const wanted = dnsEndpoints(nodes.list(), addressType);
    const found = slices.get(`${NAMESPACE}/${name}`);
    if (found !== undefined) {
      if (semanticEqual(found.endpoints, wanted)) return;
      await client.update(EndpointSlice, { ...found, endpoints: wanted });
      return;
    }
    const ownerReferences = [newControllerRef(service, Service)];
    const metadata = { namespace: NAMESPACE, name, labels: LABELS, ownerReferences };
    const ports = PORTS.map((port) => ({ ...port }));
    await ifFree(() => client.create(EndpointSlice, { metadata, addressType, ports, endpoints: wanted }));
  }

  async function writeEndpoints(): Promise<void> {
    const subsets = dnsSubsets(dnsEndpoints(nodes.list(), ipFamilyOf(clusterIp)));
    const found = endpoints.get(KEY);
    if (found === undefined) {
      const metadata = {
        namespace: NAMESPACE,
        name: NAME,
        labels: {
          'endpoints.kubernetes.io/managed-by': 'cluster-dns-controller',
          'endpointslice.kubernetes.io/skip-mirror': 'true',
        },
      };
      await ifFree(() => client.create(Endpoints, { metadata, subsets }));
    } else if (!semanticEqual(found.subsets, subsets)) {
      await client.update(Endpoints, { ...found, subsets });
    }
  }
}
