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
  /** Whether `<address>.<namespace>.pod…` exists. By default every address does, as with `pods insecure`. */
  readonly hasPod?: ((namespace: string, address: string) => boolean) | undefined;
}

export type DnsRecord = { readonly name: string; readonly ttl: number } & (
  | { readonly type: 'A' | 'AAAA' | 'CNAME' | 'PTR' | 'TXT'; readonly data: string }
  | {
      readonly type: 'SRV';
      readonly data: Readonly<{ priority: number; weight: number; port: number; target: string }>;
    }
);

/**
 * The result of a lookup in the cluster's zone. `unknown` is NXDOMAIN. An empty list of records means that
 * the name exists but has no records of this type. `elsewhere` means that the name is outside the zone.
 */
export type ZoneAnswer =
  | {
      readonly kind: 'answer';
      readonly records: readonly DnsRecord[];
      readonly additionals: readonly DnsRecord[];
    }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'elsewhere' };

const VERSION_TTL = 28_800;
/** The longest names in the zone are those of ports: `_http._tcp.web.default.svc`. */
const LABELS_MAX = 5;

const UNKNOWN: ZoneAnswer = { kind: 'unknown' };
const ELSEWHERE: ZoneAnswer = { kind: 'elsewhere' };

/**
 * Answers a query according to the Kubernetes DNS specification (version 1.1.0). The records cover Services,
 * their named ports, the endpoints of headless Services, and pod addresses.
 *
 * DNS-1: names are compared case-insensitively.
 *
 * DNS-2: only ready endpoints are returned, unless the Service sets `publishNotReadyAddresses`.
 */
export function answerFromZone(
  view: ClusterView,
  { domain, ttl, hasPod }: ZoneOptions,
  question: string,
  type: string,
): ZoneAnswer {
  const name = question.toLowerCase().replace(/\.$/, '');
  if (name === domain) return records([]);
  if (!name.endsWith(`.${domain}`)) return ELSEWHERE;
  const labels = name.slice(0, -domain.length - 1).split('.');
  if (name === `dns-version.${domain}` && type === 'TXT')
    return records([{ type: 'TXT', name, ttl: VERSION_TTL, data: '1.1.0' }]);
  if (labels.length > LABELS_MAX) return UNKNOWN;
  const context = { view, domain, ttl, hasPod, name, type };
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
    const data = service.spec.externalName ?? '';
    if (rest.length > 0 || parseIp(data) !== undefined) return UNKNOWN;
    return records(
      ['A', 'AAAA', 'CNAME'].includes(question.type) ? [{ type: 'CNAME', name, ttl, data }] : [],
    );
  }
  const context = { ...question, service, base: `${serviceName}.${namespace}.svc.${domain}` };
  if (rest.length === 1)
    // One endpoint, by its hostname or dashed address: `web-0.web.default.svc…`.
    return answerTargets(
      question,
      endpointsOf(context).filter(({ host }) => host === name),
    );
  const targets = isHeadless(service) ? endpointsOf(context) : clusterIpsOf(context);
  if (rest.length === 0) return answerTargets(question, targets);
  // A named port: `_http._tcp.web.default.svc…`.
  const [portName, protocol] = rest.map((label) => label.replace(/^_/, ''));
  return answerTargets(
    question,
    targets.filter((target) => target.portName === portName && target.protocol === protocol),
  );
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

/** One address and port that a name stands for. */
interface Target {
  readonly host: string;
  readonly address: string;
  /** Undefined if the Service has no ports. */
  readonly port: number | undefined;
  readonly portName?: string;
  readonly protocol?: string;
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

/** Answers with the targets' addresses or ports. A name without targets does not exist. */
function answerTargets({ name, type, ttl }: Question, targets: readonly Target[]): ZoneAnswer {
  if (targets.length === 0) return UNKNOWN;
  if (type !== 'SRV')
    return records(addressRecords([...new Set(targets.map(({ address }) => address))], name, type, ttl));
  const weight = Math.max(1, Math.floor(100 / targets.length));
  const ports = new Map<string, DnsRecord>();
  const addresses = new Map<string, DnsRecord>();
  for (const { host, address, port } of targets) {
    if (port === undefined) continue;
    ports.set(`${host} ${port}`, { type, name, ttl, data: { priority: 0, weight, port, target: host } });
    addresses.set(`${host} ${address}`, { type: recordTypeOf(address), name: host, ttl, data: address });
  }
  return records([...ports.values()], [...addresses.values()]);
}

/** Resolves a name such as `10-244-1-3.default.pod…` to the address that it contains. */
function answerPod(question: Question, labels: readonly string[]): ZoneAnswer {
  const { view, domain, hasPod } = question;
  const [namespace, dashed] = labels.toReversed();
  if (namespace === undefined) return records([]);
  if (!view.hasNamespace(namespace)) return UNKNOWN;
  if (dashed === undefined) return records([]);
  const ip = parseIp(dashed.replaceAll('-', /^\d+(-\d+){3}$/.test(dashed) ? '.' : ':'));
  const address = ip === undefined ? undefined : formatIp(ip);
  if (address === undefined || hasPod?.(namespace, address) === false) return UNKNOWN;
  return answerTargets(question, [{ host: `${dashed}.${namespace}.pod.${domain}`, address, port: 0 }]);
}

function isHeadless(service: DeepReadonly<Service>): boolean {
  return service.spec.clusterIP === 'None';
}

type Ports = DeepReadonly<EndpointSlice>['ports'];

function targetsOf(host: string, addresses: readonly string[], ports: Ports): Target[] {
  // If the Service has no ports, the API sends `ports` as null.
  if (!ports?.length) return addresses.map((address) => ({ host, address, port: undefined }));
  return ports.flatMap(({ name, port, protocol }) =>
    addresses.map((address) => ({
      host,
      address,
      port: port !== undefined && port > 0 && port <= 65_535 ? port : undefined,
      portName: name ?? '',
      protocol: (protocol ?? 'TCP').toLowerCase(),
    })),
  );
}

function clusterIpsOf({ service: { spec }, base }: ServiceContext): Target[] {
  return targetsOf(
    base,
    spec.clusterIPs ?? (spec.clusterIP === undefined ? [] : [spec.clusterIP]),
    spec.ports,
  );
}

function endpointsOf({ view, service, base }: ServiceContext): Target[] {
  const { namespace = '', name } = service.metadata;
  const all = service.spec.publishNotReadyAddresses === true;
  return view
    .slices(namespace, name)
    .flatMap(({ addressType, endpoints, ports }) =>
      (addressType === 'FQDN' ? [] : (endpoints ?? []))
        .filter((endpoint) => all || isEndpointReady(endpoint))
        .flatMap(({ addresses, hostname }) =>
          addresses.flatMap((ip) => targetsOf(`${hostname ?? dashedAddress(ip)}.${base}`, [ip], ports)),
        ),
    );
}

/** Converts an IP address to a DNS label: `10.244.0.5` becomes `10-244-0-5`. A label cannot end in a dash. */
export function dashedAddress(address: string): string {
  return address.replaceAll(/[.:]/g, '-').replace(/-$/, '-0');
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
