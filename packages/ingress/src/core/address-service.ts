/**
 * The Service that gives a Gateway, or all Ingresses, an address. It has no selector: its endpoints are the
 * nodes, whose ingress controllers listen on its target ports. Pure.
 */
import {
  type Endpoint,
  type EndpointSlice,
  isNodeReady,
  newControllerRef,
  type NewObject,
  type Node,
  objectKey,
  type OwnerReference,
  Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { ipFamilyOf } from '@kubelab/component-base/ip';

const MANAGED_BY = 'app.kubernetes.io/managed-by';
const MANAGER = 'kubelab-ingress';

export interface AddressPort {
  readonly protocol: 'TCP' | 'UDP';
  readonly port: number;
  /** The port on the nodes. */
  readonly targetPort: number;
}

export interface AddressRequest {
  /** The metadata of the Service. */
  readonly metadata: {
    readonly namespace: string;
    readonly name: string;
    readonly labels?: Record<string, string>;
    readonly ownerReferences?: OwnerReference[];
  };
  readonly ports: readonly AddressPort[];
}

export interface Assignment {
  readonly addresses: readonly string[];
  /** Why there is no address. Undefined while an address is still expected. */
  readonly problem?: string | undefined;
}

/** The range of target ports. It is above the node ports and the kernel's ephemeral ports. */
export const TARGET_PORTS = { first: 61_000, last: 65_535 } as const;

export const INGRESS_ADDRESS: AddressRequest = {
  metadata: { namespace: 'kube-system', name: 'kubelab-ingress' },
  ports: [
    { protocol: 'TCP', port: 80, targetPort: 61_080 },
    { protocol: 'TCP', port: 443, targetPort: 61_443 },
  ],
};

export function isManaged({ metadata }: DeepReadonly<Service>): boolean {
  return metadata.labels?.[MANAGED_BY] === MANAGER;
}

function nameOf({ protocol, port }: AddressPort): string {
  return `${protocol.toLowerCase()}-${port}`;
}

export function serviceFor({ metadata, ports }: AddressRequest, hasBalancer: boolean): NewObject<Service> {
  // The policy Local preserves the address of a client outside the cluster.
  const balanced = {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    allocateLoadBalancerNodePorts: false,
  };
  return {
    metadata: { ...metadata, labels: { ...metadata.labels, [MANAGED_BY]: MANAGER } },
    spec: {
      ...(hasBalancer ? balanced : {}),
      ipFamilyPolicy: 'PreferDualStack',
      ports: ports.map((port) => ({ name: nameOf(port), ...port })),
    },
  };
}

/** Returns one EndpointSlice for each IP family of the Service. */
export function slicesFor(
  { ports }: AddressRequest,
  service: DeepReadonly<Service>,
  nodes: readonly DeepReadonly<Node>[],
): NewObject<EndpointSlice>[] {
  const { name, namespace } = service.metadata;
  const ready = nodes.filter(isNodeReady).toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name));
  return (service.spec.ipFamilies ?? ['IPv4']).map((addressType) => ({
    metadata: {
      namespace,
      name: `${name}-${addressType.toLowerCase()}`,
      labels: { [SERVICE_NAME_LABEL]: name, 'endpointslice.kubernetes.io/managed-by': MANAGER },
      ownerReferences: [{ ...newControllerRef(service, Service), blockOwnerDeletion: false }],
    },
    addressType,
    ports: ports.map((port) => ({ name: nameOf(port), protocol: port.protocol, port: port.targetPort })),
    endpoints: ready.flatMap((node) => endpointOf(node, addressType)),
  }));
}

function endpointOf({ metadata, status }: DeepReadonly<Node>, family: string): Endpoint[] {
  const found = status?.addresses?.find(
    ({ type, address }) => type === 'InternalIP' && ipFamilyOf(address) === family,
  );
  // Hollow nodes have a loopback address, and run no ingress controller.
  if (found === undefined || found.address.startsWith('127.')) return [];
  return [{ addresses: [found.address], conditions: { ready: true }, nodeName: metadata.name }];
}

export function assignmentOf(service: DeepReadonly<Service>): Assignment {
  const { spec, status } = service;
  if (!isManaged(service))
    return {
      addresses: [],
      problem: `Another Service has the name ${objectKey(service)}. Delete that Service`,
    };
  if (spec.type !== 'LoadBalancer') return { addresses: spec.clusterIPs ?? [] };
  const addresses = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []);
  const failed = status?.conditions?.find((condition) => condition.status === 'False');
  if (addresses.length > 0 || failed === undefined) return { addresses };
  return {
    addresses,
    problem: `Service ${objectKey(service)} has no load balancer address: ${failed.message}`,
  };
}

export function isIpAddress(address: string): boolean {
  return /^[\d.]+$|:/.test(address);
}
