import type { Ingress, Node, Service } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import type { DeepReadonly } from '@kubelab/client';
import type { PublishedPort } from '@kubelab/lab/plan';

type ServicePort = NonNullable<DeepReadonly<Service>['spec']['ports']>[number];

/** An address at which this machine can reach a port of a Service. */
export interface ServiceAddress {
  /**
   * A URL such as `http://10.89.0.201`. For protocols that browsers do not support, a host and port such as
   * `10.89.0.201:3306`.
   */
  readonly address: string;
  readonly by: string;
  /** The address to which a test connection is made. */
  readonly host: string;
  readonly port: number;
  readonly protocol: string;
}

export interface LabAccess {
  readonly ingresses: readonly DeepReadonly<Ingress>[];
  readonly nodes: readonly DeepReadonly<Node>[];
  /** The loopback ports on which Ingresses are reachable. Absent if the lab has no such ports. */
  readonly webPorts?: { readonly plain: number; readonly tls: number } | undefined;
  /** The Service's ports on localhost. */
  readonly published?: readonly PublishedPort[] | undefined;
}

/**
 * Well-known port numbers of protocols other than HTTP. They are only checked for ports that have no `name`
 * or `appProtocol`.
 */
const OTHER_PROTOCOLS = new Set([
  21, 22, 25, 53, 389, 1883, 2379, 3306, 5432, 5672, 6379, 9092, 11_211, 27_017,
]);

/** Returns all addresses of the Service port, the most convenient first. Pure. */
export function addressesOf(
  service: DeepReadonly<Service>,
  port: ServicePort,
  around: LabAccess,
): ServiceAddress[] {
  const way = (host: string, number: number, by: string): ServiceAddress => ({
    address: addressOf(port, host, number),
    by,
    host,
    port: number,
    protocol: port.protocol ?? 'TCP',
  });
  // The Service is only on localhost if its port is published. Otherwise another program may have the port.
  const balancers = (service.status?.loadBalancer?.ingress ?? [])
    .flatMap(({ ip, hostname }) => ip ?? hostname ?? [])
    .filter((host) => host !== 'localhost');
  return [
    ...ingressAddresses(service, port, around),
    ...publishedFor(port, around.published)
      .filter(({ problem }) => problem === undefined)
      .map(({ hostPort, kind }) => way('localhost', hostPort, `published ${kind}`)),
    ...balancers.map((host) => way(host, port.port, 'LoadBalancer address')),
    ...(service.spec.externalIPs ?? []).map((host) => way(host, port.port, 'external address')),
    ...(port.nodePort
      ? nodeAddresses(around.nodes).map(({ name, ip }) => way(ip, port.nodePort ?? 0, `node port of ${name}`))
      : []),
  ];
}

/** Returns the entries of `published` that belong to this port of the Service. */
export function publishedFor(port: ServicePort, published: readonly PublishedPort[] = []): PublishedPort[] {
  return published.filter((each) => each.port === port.port && (port.protocol ?? 'TCP') === 'TCP');
}

/**
 * Formats an address for display. Default ports are omitted, so `http://host:80` becomes `http://host`.
 * Addresses that are not for browsers have no scheme.
 */
export function addressOf(port: ServicePort, host: string, number: number): string {
  if ((port.protocol ?? 'TCP') !== 'TCP') return `${host}:${number}/${port.protocol?.toLowerCase()}`;
  const name = port.appProtocol ?? port.name ?? '';
  if (/https|tls/.test(name) || port.port === 443 || port.port === 8443)
    return `https://${withPort(host, number, 443)}`;
  const isForBrowsers =
    name === '' ? !OTHER_PROTOCOLS.has(port.port) : /http|web|www|ui|dashboard/.test(name);
  return isForBrowsers ? `http://${withPort(host, number, 80)}` : `${host}:${number}`;
}

/**
 * Turns a result of `addressOf` into a URL. A TCP port whose protocol is unknown gets `http`, as in minikube.
 */
export function asUrl(address: string): string {
  const [, place, protocol = 'http'] = /^([^/]+)(?:\/(\w+))?$/.exec(address) ?? [];
  return place === undefined ? address : `${protocol}://${place}`;
}

function withPort(host: string, number: number, usual: number): string {
  return number === usual ? host : `${host}:${number}`;
}

/**
 * Returns the URLs of the Ingress rules for this port. Only hosts that end in `localhost` are included,
 * because they need no DNS setup.
 */
function ingressAddresses(
  service: DeepReadonly<Service>,
  port: ServicePort,
  { ingresses, webPorts }: LabAccess,
): ServiceAddress[] {
  if (webPorts === undefined) return [];
  const isMeant = (backend: DeepReadonly<Ingress>['spec']['defaultBackend']) => {
    const named = backend?.service;
    return (
      named?.name === service.metadata.name &&
      (named?.port?.number === port.port || named?.port?.name === port.name)
    );
  };
  return ingresses
    .filter(({ metadata }) => metadata.namespace === service.metadata.namespace)
    .flatMap(({ metadata, spec }) =>
      (spec.rules ?? []).flatMap(({ host = 'localhost', http }) => {
        if (!/(^|\.)localhost$/.test(host) || host.startsWith('*')) return [];
        const isTls = (spec.tls ?? []).some(({ hosts }) => hosts?.includes(host));
        const number = isTls ? webPorts.tls : webPorts.plain;
        return (http?.paths ?? [])
          .filter(({ backend }) => isMeant(backend))
          .map(({ path = '/' }) => ({
            address: `${isTls ? 'https' : 'http'}://${host}:${number}${/^[\w/.~-]*$/.test(path) ? path : '/'}`,
            by: `Ingress ${metadata.name}`,
            host: '127.0.0.1',
            port: number,
            protocol: 'TCP',
          }));
      }),
    );
}

function nodeAddresses(nodes: readonly DeepReadonly<Node>[]): { name: string; ip: string }[] {
  return nodes.filter(isNodeReady).flatMap(({ metadata, status }) => {
    const ip = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
    return ip === undefined ? [] : [{ name: metadata.name, ip }];
  });
}
