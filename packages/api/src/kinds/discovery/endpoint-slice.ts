import { isIP } from 'node:net';
import {
  duplicate,
  invalid,
  notSupported,
  required,
  tooMany,
  unique,
  withPaths,
} from '../../field-errors.ts';
import type { Endpoint, EndpointHints, EndpointSlice } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import type { KindRules } from '../../kind-rules.ts';
import { dns1123SubdomainErrors, labelValueErrors } from '../../names.ts';
import { canonicalIp, ipAddress, reachableIp } from '../shared/addresses.ts';
import {
  atMostItems,
  because,
  dnsLabel,
  dnsSubdomain,
  type Errors,
  unchanged,
  NONE,
  oneOf,
  PROTOCOLS,
  qualifiedName,
} from '../shared/checks.ts';
import { validateLabels } from '../shared/labels.ts';
import { shortened, UNSET, withNameAndAge } from '../shared/table.ts';
import { onCreate } from '../shared/warnings.ts';

export const endpointSliceRules: KindRules<EndpointSlice> = {
  applyDefaults: defaultEndpointSlice,
  desiredState: ({ endpoints, ports, addressType, metadata }) => [
    endpoints,
    ports,
    addressType,
    metadata.labels,
  ],
  prepareForCreate: dropTopology,
  prepareForUpdate: dropTopology,
  validate: validateEndpointSlice,
  warnings: onCreate(({ addressType }) =>
    addressType === 'FQDN' ? ['spec.addressType: FQDN endpoints are deprecated'] : [],
  ),
  printer: withNameAndAge(
    ['Name', 'AddressType', 'Ports', 'Endpoints', 'Age'],
    ({ addressType, ports, endpoints }) => [
      addressType,
      shortened(
        (ports ?? []).map(({ name, port }) => String(port ?? (name || '*'))),
        UNSET,
      ),
      shortened(
        (endpoints ?? []).flatMap(({ addresses }) => addresses),
        UNSET,
      ),
    ],
  ),
};

function defaultEndpointSlice(slice: EndpointSlice): void {
  for (const port of slice.ports ?? []) {
    port.name ??= '';
    port.protocol ??= 'TCP';
  }
}

const HOST_NAME = 'kubernetes.io/hostname';

/** Drops `deprecatedTopology`, which the `nodeName` and `zone` fields have replaced. */
function dropTopology(slice: EndpointSlice, old?: EndpointSlice): void {
  const endpoints = slice.endpoints ?? [];
  if (endpoints.every(({ deprecatedTopology }) => deprecatedTopology === undefined)) return;
  if (old !== undefined && semanticEqual(endpoints, old.endpoints)) return;
  // Upstream compares the slices before it drops the field.
  if (old !== undefined) slice.metadata.generation = (old.metadata.generation ?? 0) + 1;
  const known = new Set(old?.endpoints?.map(({ deprecatedTopology }) => deprecatedTopology?.[HOST_NAME]));
  slice.endpoints = endpoints.map(({ deprecatedTopology, ...endpoint }) => {
    const host = deprecatedTopology?.[HOST_NAME];
    return host && known.has(host) ? { nodeName: host, ...endpoint } : endpoint;
  });
}

const ADDRESS_TYPES = ['FQDN', 'IPv4', 'IPv6'];
const ENDPOINTS_MAX = 1000;
const PORTS_MAX = 20_000;
const ADDRESSES_MAX = 100;
const TOPOLOGY_LABELS_MAX = 16;
const HINTS_MAX = 8;

function* validateEndpointSlice(slice: EndpointSlice, old?: EndpointSlice): Errors {
  yield* oneOf('addressType', slice.addressType, ADDRESS_TYPES);
  yield* validateSlicePorts(slice);
  const found = [...validateSliceEndpoints(slice)];
  // Unchanged endpoints are accepted even if they are invalid. The comparison is expensive, so it only runs
  // if there are errors.
  if (found.length > 0 && !semanticEqual(slice.endpoints, old?.endpoints)) yield* found;
  if (old !== undefined) yield* unchanged('addressType', slice.addressType, old.addressType);
}

function* validateSliceEndpoints({ addressType, endpoints }: EndpointSlice): Errors {
  const count = endpoints?.length ?? 0;
  if (count > ENDPOINTS_MAX) {
    yield tooMany('endpoints', count, ENDPOINTS_MAX);
    return;
  }
  for (const [endpoint, at] of withPaths(endpoints, 'endpoints')) {
    const { addresses = [], deprecatedTopology, hints, hostname, nodeName } = endpoint as Partial<Endpoint>;
    if (addresses.length === 0) yield required(`${at}.addresses`);
    yield* atMostItems(`${at}.addresses`, addresses, ADDRESSES_MAX);
    for (const [i, address] of addresses.entries())
      yield* validateTypedAddress(addressType, address, `${at}.addresses`, i);
    if (nodeName !== undefined) yield* dnsSubdomain(`${at}.nodeName`, nodeName);
    if (deprecatedTopology !== undefined)
      yield* validateTopology(deprecatedTopology, `${at}.deprecatedTopology`);
    if (hostname !== undefined) yield* dnsLabel(`${at}.hostname`, hostname);
    if (hints !== undefined) yield* validateHints(hints, `${at}.hints`);
  }
}

function* validateTopology(topology: Readonly<Record<string, string>>, path: string): Errors {
  const count = Object.keys(topology).length;
  if (count > TOPOLOGY_LABELS_MAX) yield tooMany(path, count, TOPOLOGY_LABELS_MAX);
  yield* validateLabels(topology, path);
}

/** Validates the hints, which name the zones and nodes whose traffic should go to the endpoint. */
function* validateHints({ forZones = [], forNodes = [] }: EndpointHints, path: string): Errors {
  for (const [field, hints, nameErrors] of [
    ['forZones', forZones, labelValueErrors],
    ['forNodes', forNodes, dns1123SubdomainErrors],
  ] as const) {
    if (hints.length > HINTS_MAX) {
      yield tooMany(`${path}.${field}`, hints.length, HINTS_MAX);
      return;
    }
    for (const [index, { name }] of hints.entries()) {
      const at = `${path}.${field}[${index}].name`;
      if (hints.findIndex((hint) => hint.name === name) < index) yield duplicate(at, name);
      yield* because(at, name, nameErrors(name));
    }
  }
}

/** Validates a fully qualified domain name, with an optional trailing dot. */
function* validateDomain(path: string, name: string): Errors {
  const domain = name.replace(/\.$/, '');
  if (domain === '') yield required(path);
  else if (!domain.includes('.'))
    yield invalid(path, domain, 'should be a domain with at least two segments separated by dots');
  else {
    const found = [...dnsSubdomain(path, domain)];
    yield* found.length > 0 ? found : domain.split('.').flatMap((label) => [...dnsLabel(path, label)]);
  }
}

function* validateTypedAddress(type: string, address: string, path: string, index: number): Errors {
  const at = `${path}[${index}]`;
  if (type === 'FQDN') yield* validateDomain(at, address);
  if (type !== 'IPv4' && type !== 'IPv6') return;
  const found = type === 'IPv6' ? canonicalIp(at, address) : ipAddress(at, address);
  if (found !== NONE) {
    yield* found;
    return;
  }
  // Upstream reports this error at the path of the whole list.
  if (isIP(address) !== (type === 'IPv6' ? 6 : 4)) yield invalid(path, address, `must be an ${type} address`);
  yield* reachableIp(at, address);
}

/**
 * Validates the slice's ports. As in upstream, port numbers are not range-checked; consumers of the slice
 * skip invalid ports.
 */
function* validateSlicePorts({ ports }: EndpointSlice): Errors {
  yield* atMostItems('ports', ports ?? [], PORTS_MAX);
  const names = new Set<string>();
  for (const [{ name = '', protocol, appProtocol }, at] of withPaths(ports, 'ports')) {
    if (name !== '') yield* dnsLabel(`${at}.name`, name);
    yield* unique(`${at}.name`, name, names);
    if (protocol === undefined) yield required(`${at}.protocol`);
    else if (!PROTOCOLS.includes(protocol)) yield notSupported(`${at}.protocol`, protocol, PROTOCOLS);
    if (appProtocol !== undefined) yield* qualifiedName(`${at}.appProtocol`, appProtocol);
  }
}
