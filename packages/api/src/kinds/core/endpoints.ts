import { hostPort } from '@kubelab/component-base/ip';
import { required, validateEach, withPaths } from '../../field-errors.ts';
import type { EndpointAddress, Endpoints } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import type { KindRules } from '../../kind-rules.ts';
import { ipAddress, ipWarnings, reachableIp } from '../shared/addresses.ts';
import {
  dnsLabel,
  dnsSubdomain,
  type Errors,
  oneOf,
  portNumber,
  PROTOCOLS,
  qualifiedName,
} from '../shared/checks.ts';
import { NONE, shortened, withNameAndAge } from '../shared/table.ts';

export const endpointsRules: KindRules<Endpoints> = {
  allowsCreateOnUpdate: true,
  applyDefaults: defaultEndpoints,
  validate: validateEndpoints,
  warnings: endpointsWarnings,
  printer: withNameAndAge(['Name', 'Endpoints', 'Age'], ({ subsets }) => {
    const all = (subsets ?? []).flatMap(({ addresses = [], ports = [] }) => {
      if (ports.length === 0) return addresses.map(({ ip }) => ip);
      return ports.flatMap(({ port }) => addresses.map(({ ip }) => hostPort(ip, port)));
    });
    return [shortened(all, NONE)];
  }),
};

function defaultEndpoints(endpoints: Endpoints): void {
  for (const subset of endpoints.subsets ?? [])
    for (const port of subset.ports ?? []) port.protocol ||= 'TCP';
}

function* validateEndpoints({ subsets }: Endpoints, old?: Endpoints): Errors {
  if (semanticEqual(subsets, old?.subsets)) return;
  for (const [{ addresses = [], notReadyAddresses = [], ports = [] }, at] of withPaths(subsets, 'subsets')) {
    if (addresses.length + notReadyAddresses.length === 0) {
      yield required(at, 'must specify `addresses` or `notReadyAddresses`');
    }
    yield* validateEach(addresses, `${at}.addresses`, validateAddress);
    yield* validateEach(notReadyAddresses, `${at}.notReadyAddresses`, validateAddress);
    for (const [port, field] of withPaths(ports, `${at}.ports`)) {
      if (port.name) yield* dnsLabel(`${field}.name`, port.name);
      else if (ports.length > 1) yield required(`${field}.name`);
      yield* portNumber(`${field}.port`, port.port);
      yield* oneOf(`${field}.protocol`, port.protocol, PROTOCOLS);
      if (port.appProtocol !== undefined) yield* qualifiedName(`${field}.appProtocol`, port.appProtocol);
    }
  }
}

function* validateAddress(address: EndpointAddress, path: string): Errors {
  yield* ipAddress(`${path}.ip`, address.ip);
  if (address.hostname) yield* dnsLabel(`${path}.hostname`, address.hostname);
  if (address.nodeName !== undefined) yield* dnsSubdomain(`${path}.nodeName`, address.nodeName);
  yield* reachableIp(`${path}.ip`, address.ip);
}

function* endpointsWarnings({ subsets }: Endpoints): Iterable<string> {
  for (const [index, subset] of (subsets ?? []).entries())
    for (const list of ['addresses', 'notReadyAddresses'] as const)
      for (const [i, { ip }] of (subset[list] ?? []).entries())
        yield* ipWarnings(ip, `subsets[${index}].${list}[${i}].ip`);
}
