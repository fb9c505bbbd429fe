import { formatIp, ipFamilyOf, parseIp } from '@kubelab/component-base/ip';
import type { EndpointSlice, Service } from '../index.ts';
import type { DeepReadonly } from '../helpers/deep-readonly.ts';
import { isEndpointReady } from '../helpers/endpoints.ts';

/** Looks up the cluster's objects for each query, so that no zone data has to be stored. */
export interface ClusterView {
  service(namespace: string, name: string): DeepReadonly<Service> | undefined;
  slices(namespace: string, service: string): readonly DeepReadonly<EndpointSlice>[];
  hasNamespace(name: string): boolean;
}

export interface ZoneOptions {
  /** `cluster.local` */
  readonly domain: string;
  /** The time to live in seconds. CoreDNS uses 5 for the cluster's zone. */
  readonly ttl: number;
}

export type DnsRecord = { readonly name: string; readonly ttl: number } & (
  | { readonly type: 'A' | 'AAAA' | 'CNAME' | 'PTR' | 'TXT'; readonly data: string }
  | {
      readonly type: 'SRV';
      readonly data: Readonly<{ priority: number; weight: number; port: number; target: string }>;
    }
);

/**
 * The result of a lookup in the cluster's zone. `unknown` is NXDOMAIN. An empty list of records means that the name exists but has no
 * records of this type. `elsewhere` means that the name is outside the zone.
 */
export type ZoneAnswer =
  | {
      readonly kind: 'answer';
      readonly records: readonly DnsRecord[];
      readonly additionals: readonly DnsRecord[];
    }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'elsewhere' };

const UNKNOWN: ZoneAnswer = { kind: 'unknown' };
const ELSEWHERE: ZoneAnswer = { kind: 'elsewhere' };

/**
 * Answers a query according to the Kubernetes DNS specification (version 1.1.0). The records cover Services, their named ports, the
 * endpoints of headless Services, and pod addresses.
 *
 * DNS-1: names are compared case-insensitively.
 *
 * DNS-2: only ready endpoints are returned, unless the Service sets `publishNotReadyAddresses`.
 */
export function answerFromZone(
  view: ClusterView,
  { domain, ttl }: ZoneOptions,
  question: string,
  type: string,
): ZoneAnswer {
  const name = question.toLowerCase().replace(/\.$/, '');
  if (name === domain) return records([]);
  if (!name.endsWith(`.${domain}`)) return ELSEWHERE;
  const labels = name.slice(0, -domain.length - 1).split('.');
  if (labels.length === 1 && labels[0] === 'dns-version') {
    return records(type === 'TXT' ? [{ type: 'TXT', name, ttl, data: '1.1.0' }] : []);
  }
  const context = { view, domain, ttl, name, type };
  switch (labels.at(-1)) {
    case 'svc':
      return answerService(context, labels.slice(0, -1));
    case 'pod':
      return answerPod(context, labels.slice(0, -1));
    default:
      return UNKNOWN;
  }
}

function records(list: readonly DnsRecord[], additionals: readonly DnsRecord[] = []): ZoneAnswer {
  return { kind: 'answer', records: list, additionals };
}

function answerService(question: Question, labels: readonly string[]): ZoneAnswer {
  const { view, domain, ttl, name } = question;
  const namespace = labels.at(-1);
  if (namespace === undefined) return records([]);
  const serviceName = labels.at(-2);
  if (serviceName === undefined) return view.hasNamespace(namespace) ? records([]) : UNKNOWN;
  const service = view.service(namespace, serviceName);
  if (service === undefined) return UNKNOWN;
  const rest = labels.slice(0, -2);
  if (service.spec.type === 'ExternalName') {
    if (rest.length > 0) return UNKNOWN;
    return records([{ type: 'CNAME', name, ttl, data: service.spec.externalName ?? '' }]);
  }
  const context = { ...question, service, base: `${serviceName}.${namespace}.svc.${domain}` };
  if (rest.length === 0) return answerAddresses(context);
  if (rest.length === 2 && rest[0]?.startsWith('_') === true && rest[1]?.startsWith('_') === true) {
    // The SRV record of a named port: `_http._tcp.web.default.svc…`.
    const [portName, protocol] = rest.map((label) => label.slice(1));
    return answerPorts(context, (port) => port.portName === portName && port.protocol === protocol);
  }
  // Look up a single endpoint by its hostname or dashed address: `web-0.web.default.svc…`.
  const named = rest.length === 1 ? endpointsOf(context).filter(({ label }) => label === rest[0]) : [];
  return answerEndpoints(context, named);
}

interface Question extends ZoneOptions {
  readonly view: ClusterView;
  readonly name: string;
  readonly type: string;
}

interface ServiceContext extends Question {
  readonly service: DeepReadonly<Service>;
  readonly base: string;
}

function answerAddresses(context: ServiceContext): ZoneAnswer {
  const { service, name, type, ttl } = context;
  if (type === 'SRV') return answerPorts(context);
  if (isHeadless(service)) return answerEndpoints(context, endpointsOf(context));
  return records(addressRecords(clusterAddresses(service), name, type, ttl));
}

/** Returns records for the addresses in the queried family: IPv4 for `A`, IPv6 for `AAAA`. */
export function addressRecords(
  addresses: readonly string[],
  name: string,
  type: string,
  ttl: number,
): DnsRecord[] {
  return addresses.flatMap((data) => {
    const own = recordTypeOf(data);
    return own === type ? [{ type: own, name, ttl, data }] : [];
  });
}

function recordTypeOf(address: string): 'A' | 'AAAA' {
  return ipFamilyOf(address) === 'IPv4' ? 'A' : 'AAAA';
}

function clusterAddresses({ spec }: DeepReadonly<Service>): readonly string[] {
  return spec.clusterIPs ?? (spec.clusterIP === undefined ? [] : [spec.clusterIP]);
}

/**
 * Returns SRV records for a Service's ports. A query for the bare Service name returns all ports; some programs discover their peers this
 * way.
 */
function answerPorts(
  context: ServiceContext,
  isAsked: (port: NamedPort) => boolean = () => true,
): ZoneAnswer {
  const { service, name, type, base, ttl } = context;
  const targets = isHeadless(service)
    ? endpointsOf(context)
        .filter(({ port }) => port > 0 && port <= 65_535)
        .map((each) => ({ ...each, host: `${each.label}.${base}` }))
    : (service.spec.ports ?? []).map((port) => ({
        host: base,
        address: clusterAddresses(service)[0] ?? '',
        port: port.port,
        portName: port.name ?? '',
        protocol: (port.protocol ?? 'TCP').toLowerCase(),
      }));
  const asked = targets.filter(isAsked);
  // An endpoint with two addresses counts as a single SRV target.
  const places = new Map(asked.map(({ host, port }) => [`${host}:${port}`, { host, port }]));
  if (asked.length === 0) return UNKNOWN;
  if (type !== 'SRV') return records([]);
  const weight = Math.max(1, Math.floor(100 / places.size));
  const hosts = new Map(asked.map(({ host, address }) => [`${host} ${address}`, { host, address }]));
  if (!isHeadless(service))
    for (const address of clusterAddresses(service)) hosts.set(`${base} ${address}`, { host: base, address });
  return records(
    [...places.values()].map(({ host, port }) => ({
      type: 'SRV',
      name,
      ttl,
      data: { priority: 0, weight, port, target: host },
    })),
    [...hosts.values()].map(({ host, address }) => ({
      type: recordTypeOf(address),
      name: host,
      ttl,
      data: address,
    })),
  );
}

/** Returns the endpoints' address records, or NXDOMAIN if there are no ready endpoints. */
function answerEndpoints({ name, type, ttl }: Question, endpoints: readonly NamedEndpoint[]): ZoneAnswer {
  const addresses = [...new Set(endpoints.map(({ address }) => address))];
  return addresses.length === 0 ? UNKNOWN : records(addressRecords(addresses, name, type, ttl));
}

/** Resolves a name such as `10-244-1-3.default.pod…` to the address that it contains, like CoreDNS's `pods insecure` option. */
function answerPod({ view, ttl, name, type }: Question, labels: readonly string[]): ZoneAnswer {
  const [dashed = '', namespace = ''] = labels;
  const isIPv4 = /^\d{1,3}(-\d{1,3}){3}$/.test(dashed);
  const ip = parseIp(dashed.replaceAll('-', isIPv4 ? '.' : ':'));
  if (labels.length !== 2 || !view.hasNamespace(namespace) || ip === undefined) return UNKNOWN;
  return records(addressRecords([formatIp(ip)], name, type, ttl));
}

function isHeadless(service: DeepReadonly<Service>): boolean {
  return service.spec.clusterIP === 'None';
}

interface NamedPort {
  readonly portName: string;
  readonly protocol: string;
}

interface NamedEndpoint extends NamedPort {
  readonly label: string;
  readonly address: string;
  readonly port: number;
}

function endpointsOf({ view, service }: ServiceContext): NamedEndpoint[] {
  const { namespace = '', name } = service.metadata;
  const all = service.spec.publishNotReadyAddresses === true;
  return view.slices(namespace, name).flatMap(({ addressType, endpoints, ports }) => {
    // Skip slices of type FQDN.
    const ready =
      addressType === 'IPv4' || addressType === 'IPv6'
        ? (endpoints ?? []).filter((endpoint) => all || isEndpointReady(endpoint))
        : [];
    // If the Service has no ports, the API sends `ports` as null. Use a placeholder port, so that the endpoints are still included.
    const known = !ports?.length ? [{ name: '', port: 0, protocol: 'TCP' }] : ports;
    return ready.flatMap(({ addresses, hostname }) =>
      known.map((port) => ({
        label: hostname ?? dashedAddress(addresses[0] ?? ''),
        address: addresses[0] ?? '',
        port: port.port ?? 0,
        portName: port.name ?? '',
        protocol: (port.protocol ?? 'TCP').toLowerCase(),
      })),
    );
  });
}

/** Converts an IP address to a DNS label: `10.244.0.5` becomes `10-244-0-5`. */
export function dashedAddress(address: string): string {
  return address.replaceAll(/[.:]/g, '-');
}

/** Parses the address out of a reverse lookup name in `in-addr.arpa` or `ip6.arpa`. */
export function reverseName(question: string): string | undefined {
  const name = question.toLowerCase().replace(/\.$/, '');
  const four = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\.in-addr\.arpa$/.exec(name);
  if (four !== null) return `${four[4]}.${four[3]}.${four[2]}.${four[1]}`;
  const six = /^((?:[0-9a-f]\.){32})ip6\.arpa$/.exec(name)?.[1];
  if (six === undefined) return undefined;
  const digits = six.replaceAll('.', '').split('').toReversed().join('');
  return formatIp({ family: 'IPv6', value: BigInt(`0x${digits}`) });
}
