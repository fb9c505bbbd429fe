import { duplicate, forbidden, required } from '../../../field-errors.ts';
import type { ServicePort, ServiceSpec } from '../../../generated/types.ts';
import {
  dnsLabel,
  type Errors,
  oneOf,
  portNumber,
  portNumberOrName,
  PROTOCOLS,
  qualifiedName,
} from '../../shared/checks.ts';

export function* validatePorts(spec: ServiceSpec): Errors {
  const ports = spec.ports ?? [];
  const names = new Set<string>();
  for (const [index, port] of ports.entries())
    yield* validatePort(port, ports.length > 1, names, `spec.ports[${index}]`);
  const [nodePorts, pairs] = [new Set<string>(), new Set<string>()];
  for (const [index, { port, nodePort, protocol }] of ports.entries()) {
    const at = `spec.ports[${index}]`;
    if (nodePort) {
      if (spec.type === 'ClusterIP')
        yield forbidden(`${at}.nodePort`, "may not be used when `type` is 'ClusterIP'");
      if (nodePorts.has(`${protocol}/${nodePort}`)) yield duplicate(`${at}.nodePort`, nodePort);
      nodePorts.add(`${protocol}/${nodePort}`);
    }
    if (pairs.has(`${protocol}/${port}`)) yield duplicate(at, { port, protocol });
    pairs.add(`${protocol}/${port}`);
  }
}

function* validatePort(port: ServicePort, isNameNeeded: boolean, names: Set<string>, path: string): Errors {
  if (port.name) {
    yield* dnsLabel(`${path}.name`, port.name);
    if (names.has(port.name)) yield duplicate(`${path}.name`, port.name);
    names.add(port.name);
  } else if (isNameNeeded) yield required(`${path}.name`);
  yield* portNumber(`${path}.port`, port.port);
  yield* oneOf(`${path}.protocol`, port.protocol, PROTOCOLS);
  yield* portNumberOrName(`${path}.targetPort`, port.targetPort);
  if (port.appProtocol !== undefined) yield* qualifiedName(`${path}.appProtocol`, port.appProtocol);
}
