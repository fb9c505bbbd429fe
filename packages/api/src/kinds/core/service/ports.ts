/** The rules for a Service's ports and node ports. */
import {
  duplicate,
  type FieldError,
  forbidden,
  invalid,
  required,
  unique,
  withPaths,
} from '../../../field-errors.ts';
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
  for (const [{ port, nodePort, protocol }, at] of withPaths(ports, 'spec.ports')) {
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
    yield* unique(`${path}.name`, port.name, names);
  } else if (isNameNeeded) yield required(`${path}.name`);
  yield* portNumber(`${path}.port`, port.port);
  yield* oneOf(`${path}.protocol`, port.protocol, PROTOCOLS);
  yield* portNumberOrName(`${path}.targetPort`, port.targetPort);
  if (port.appProtocol !== undefined) yield* qualifiedName(`${path}.appProtocol`, port.appProtocol);
}

/**
 * Keeps the allocated node ports when an update omits them. Ports are matched by name, so a renamed port gets
 * a new node port.
 */
export function keepNodePorts(spec: ServiceSpec, old: ServiceSpec): void {
  const used = new Set((spec.ports ?? []).map((port) => port.nodePort));
  for (const port of spec.ports ?? []) {
    if (port.nodePort) continue;
    const before = old.ports?.find((p) => (p.name ?? '') === (port.name ?? ''));
    if (before?.nodePort && !used.has(before.nodePort)) port.nodePort = before.nodePort;
  }
}

/**
 * Returns an error if `port` is outside the node port range. The allocator calls this, because the range
 * comes from the API server's `--service-node-port-range`.
 */
export function nodePortRangeError(
  field: string,
  port: number,
  range: { readonly text: string; contains(port: number): boolean },
): FieldError | undefined {
  if (range.contains(port)) return undefined;
  return invalid(
    field,
    port,
    `provided port is not in the valid range. The range of valid ports is ${range.text}`,
  );
}

/**
 * Returns the error for a Service that requests node port `port`, which is already allocated. Returns
 * undefined if the Service does not use that port.
 */
export function takenNodePortError(spec: ServiceSpec | undefined, port: number): FieldError | undefined {
  const index = (spec?.ports ?? []).findIndex(({ nodePort }) => nodePort === port);
  if (index < 0 && spec?.healthCheckNodePort !== port) return undefined;
  const field = index < 0 ? 'spec.healthCheckNodePort' : `spec.ports[${index}].nodePort`;
  return invalid(field, port, 'provided port is already allocated');
}
