/**
 * Cluster DNS controller — maintains the Service kube-system/kube-dns and its endpoints, and the Deployment
 * coredns. In kubelab, DNS runs on every node, so the endpoints and the replicas are nodes.
 * Reads: nodes, the Deployment, and the kube-dns Service, Endpoints and EndpointSlices (cache), and the
 * Corefile (live).
 * Writes: those objects.
 * Invariants
 *   KUBEDNS-1  endpoints are exactly the InternalIPs of the Ready nodes
 *   KUBEDNS-2  a server counts as updated only when it has reported the latest restart itself
 */
import {
  ConfigMap,
  Deployment,
  Endpoints,
  EndpointSlice,
  ignoring,
  newControllerRef,
  Node,
  semanticEqual,
  Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import { COREDNS, DNS_PORTS, DNS_SCRAPE_ANNOTATIONS, isNodeDnsDeployment } from '@kubelab/api/cluster-dns';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { type IpFamily, ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import type { ControllerManagerFlags } from '../flags.ts';
import type { Cached } from '../shared/objects.ts';
import { onAny } from '../shared/watching.ts';
import { ifFree } from '../shared/writes.ts';
import { dnsDeployment, dnsStatus, hasIgnoredEdit } from './deployment.ts';
import { MIGRATED, migratedCorefile } from './migrations.ts';
import { corefile, dnsEndpoints, dnsService, dnsSubsets, NAME, NAMESPACE } from './plan.ts';

const KEY = `${NAMESPACE}/${NAME}`;
/** Marks a Service whose Deployment has been created, so that it is not recreated if a user deletes it. */
const INSTALLED = 'kubelab.dev/dns-installed';
const LABELS = {
  [SERVICE_NAME_LABEL]: NAME,
  'endpointslice.kubernetes.io/managed-by': 'cluster-dns-controller.kubelab',
};

export function clusterDnsController(
  { client, informers, events, clock }: ControllerDeps,
  {
    'cluster-dns-ip': clusterIp,
    'cluster-domain': clusterDomain,
    'cluster-dns-deployment': hasDeployment,
  }: Pick<ControllerManagerFlags, 'cluster-dns-ip' | 'cluster-domain' | 'cluster-dns-deployment'>,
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
  const deployments = informers.filtered(Deployment, {
    namespace: NAMESPACE,
    fieldSelector: `metadata.name=${COREDNS.name}`,
  });
  const warn = (deployment: Cached<Deployment>, what: string) => {
    if (isNodeDnsDeployment(deployment))
      events.event(
        deployment,
        'Warning',
        'EditHasNoEffect',
        `${what} has no effect, because every Ready node runs kubelab's DNS server.`,
      );
  };

  return {
    name: 'cluster-dns',
    workers: 1,
    watch(enqueue) {
      enqueue(KEY);
      // Each reconcile scans all nodes, so avoid triggering one for changes to nodes that run no DNS server,
      // such as hollow nodes.
      onAny(
        nodes,
        (node) => addresses.some((ip) => dnsEndpoints([node], ipFamilyOf(ip)).length > 0) && enqueue(KEY),
      );
      onAny(services, () => enqueue(KEY));
      onAny(endpoints, () => enqueue(KEY));
      onAny(slices, () => enqueue(KEY));
      onAny(deployments, () => enqueue(KEY));
      deployments.addHandler({
        onUpdate: (before, after) => hasIgnoredEdit(before, after) && warn(after, 'The change'),
        onDelete: (deployment) => warn(deployment, 'The deletion'),
      });
    },
    async reconcile() {
      const service = services.get(KEY) ?? (await make());
      // If the Service has a selector, it belongs to a DNS add-on that runs its own pods, so do not modify
      // it.
      if (service === undefined || service.spec.selector !== undefined) return done;
      for (const [index, address] of addresses.entries())
        await writeSlice(
          service,
          index === 0 ? NAME : `${NAME}-${ipFamilyOf(address).toLowerCase()}`,
          ipFamilyOf(address),
        );
      await writeEndpoints();
      const servers = dnsEndpoints(nodes.list(), ipFamilyOf(clusterIp)).flatMap(
        ({ nodeName }) => nodeName ?? [],
      );
      const marks = service.metadata.annotations ?? {};
      const mustInstall = servers.length > 0 && marks[INSTALLED] === undefined;
      if (mustInstall) await install(service, servers.length);
      await writeDeployment(servers);
      // This is last, so that a ConfigMap that cannot be changed blocks nothing. `install` causes another
      // reconcile.
      if (!mustInstall && marks[MIGRATED] === undefined) await migrate(service);
      return done;
    },
  };

  /**
   * Creates the DNS Service and the Corefile ConfigMap. The ConfigMap is only created together with the
   * Service, so it is not recreated if a user deletes it.
   */
  async function make(): Promise<Cached<Service> | undefined> {
    const service = await ifFree(() => client.create(Service, dnsService(addresses)));
    if (service !== undefined) await ifFree(() => client.create(ConfigMap, corefile(clusterDomain)));
    return service;
  }

  async function migrate(service: Cached<Service>): Promise<void> {
    const found = await client.get(ConfigMap, COREDNS).catch(ignoring('NotFound'));
    if (found?.data !== undefined) {
      const data = migratedCorefile(found.data, clusterDomain);
      if (data !== found.data) await client.update(ConfigMap, { ...found, data });
    }

    const annotations = { ...service.metadata.annotations, [MIGRATED]: 'true' };
    await client.update(Service, { ...service, metadata: { ...service.metadata, annotations } });
  }

  /** Creates the Deployment. Also gives the metrics port to a Service that an earlier version has created. */
  async function install(service: Cached<Service>, replicas: number): Promise<void> {
    if (hasDeployment) await ifFree(() => client.create(Deployment, dnsDeployment(replicas)));
    const { metadata, spec } = service;
    const annotations = { ...DNS_SCRAPE_ANNOTATIONS, ...metadata.annotations, [INSTALLED]: 'true' };
    const missing = DNS_PORTS.filter(
      ({ name, port }) => !spec.ports?.some((own) => own.name === name || own.port === port),
    );
    const ports = [...(spec.ports ?? []), ...missing];
    await client.update(Service, {
      ...service,
      metadata: { ...metadata, annotations },
      spec: { ...spec, ports },
    });
  }

  async function writeDeployment(servers: readonly string[]): Promise<void> {
    let deployment = deployments.get(`${NAMESPACE}/${COREDNS.name}`);
    if (deployment === undefined || !isNodeDnsDeployment(deployment)) return;
    const replicas = Math.max(1, servers.length);
    if (deployment.spec.replicas !== replicas) {
      if (deployment.status?.replicas === replicas) warn(deployment, 'Scaling');
      deployment = await client.update(Deployment, { ...deployment, spec: { ...deployment.spec, replicas } });
    }
    const status = dnsStatus(deployment, servers, clock.now());
    if (!semanticEqual(deployment.status, status))
      await client.updateStatus(Deployment, { ...deployment, status });
  }

  async function writeSlice(service: Cached<Service>, name: string, addressType: IpFamily): Promise<void> {
    const wanted = dnsEndpoints(nodes.list(), addressType);
    const found = slices.get(`${NAMESPACE}/${name}`);
    const ports = DNS_PORTS.map((port) => ({ ...port }));
    if (found !== undefined) {
      if (semanticEqual(found.endpoints, wanted) && found.ports?.length === ports.length) return;
      await client.update(EndpointSlice, { ...found, ports, endpoints: wanted });
      return;
    }
    const ownerReferences = [newControllerRef(service, Service)];
    const metadata = { namespace: NAMESPACE, name, labels: LABELS, ownerReferences };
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
