/**
 * Decides what the nodes serve on which port. Each port of a Gateway is served twice: on a target port of the
 * Gateway's Service, which belongs to that Gateway alone, and on the listener's own port number, which all
 * Gateways share. Pure.
 */
import { compareHosts } from '@kubelab/api/gateway-rules';
import { type AddressRequest, INGRESS_ADDRESS } from '../../../core/address-service.ts';
import { matchesPath } from '../../../core/match.ts';
import type { ServedListener } from './served-listener.ts';
import { type Candidate, candidatesFor, isExclusive, routesFor } from './match.ts';

type PortKind = 'http' | 'tls' | 'tcp' | 'udp';

export interface ServedPort {
  /** The port on the node. */
  readonly nodePort: number;
  /** The port of the listeners. */
  readonly port: number;
  readonly kind: PortKind;
  readonly isShared: boolean;
  /** Listeners with more specific host names come first. */
  readonly listeners: readonly ServedListener[];
}

export interface Conflict {
  /** The two Gateways, as `namespace/name`. */
  readonly gateways: readonly string[];
  readonly message: string;
}

/** These ports belong to processes on the node: DNS, the kubelet, kube-proxy and this controller. */
const TAKEN: ReadonlySet<number> = new Set(
  [53, 9153, 10_248, 10_249, 10_250, 10_254, 10_256].concat(
    INGRESS_ADDRESS.ports.map(({ targetPort }) => targetPort),
  ),
);
/** These ports are shared with Ingresses. */
const RESERVED: Readonly<Record<number, PortKind>> = { 80: 'http', 443: 'tls' };

function kindOf({ stream, isTls }: ServedListener): PortKind {
  return stream?.protocol ?? (isTls ? 'tls' : 'http');
}

export function portKey(kind: PortKind, port: number): string {
  return `${kind === 'udp' ? 'UDP' : 'TCP'} ${port}`;
}

function byPort(listeners: readonly ServedListener[]): Map<string, ServedListener[]> {
  return Map.groupBy(listeners, (listener) => portKey(kindOf(listener), listener.port));
}

function isShareable(listener: ServedListener): boolean {
  const kind = kindOf(listener);
  return !TAKEN.has(listener.port) && (kind === 'udp' || (RESERVED[listener.port] ?? kind) === kind);
}

/**
 * Returns the ports to open, by `portKey`. `listeners` must be ordered by age, because the oldest decides the
 * protocol of a shared port.
 */
export function nodePorts(
  listeners: readonly ServedListener[],
  requests: ReadonlyMap<string, Pick<AddressRequest, 'ports'>>,
): Map<string, ServedPort> {
  const ports = new Map<string, ServedPort>();
  const add = (group: readonly ServedListener[], targetPort?: number) => {
    const [first] = group;
    if (first === undefined) return;
    const [kind, nodePort] = [kindOf(first), targetPort ?? first.port];
    const alike = group.filter((each) => kindOf(each) === kind);
    ports.set(portKey(kind, nodePort), {
      nodePort,
      port: first.port,
      kind,
      isShared: targetPort === undefined,
      listeners: alike.sort((a, b) => compareHosts(a.hostname, b.hostname)),
    });
  };
  for (const [gateway, own] of Map.groupBy(listeners, (each) => each.gateway)) {
    const groups = byPort(own);
    for (const { protocol, port, targetPort } of requests.get(gateway)?.ports ?? [])
      add(groups.get(`${protocol} ${port}`) ?? [], targetPort);
  }
  for (const group of byPort(listeners.filter(isShareable)).values()) add(group);
  return ports;
}

/**
 * Returns the traffic on shared ports that two Gateways could serve. The arguments are the input and the
 * result of `nodePorts`.
 */
export function conflictsOn(
  listeners: readonly ServedListener[],
  ports: ReadonlyMap<string, ServedPort>,
): Conflict[] {
  const conflicts = new Map<string, Conflict>();
  for (const [key, group] of byPort(listeners.filter(isShareable))) {
    const add = ({ gateway: winner }: ServedListener, { gateway: loser }: ServedListener, what: string) => {
      const message =
        `On the shared port ${key}, Gateway ${winner} is served instead of ${loser} ${what}. ` +
        "Each Gateway's own address is not affected";
      conflicts.set(message, { gateways: [winner, loser], message });
    };
    const served = ports.get(key)?.listeners ?? [];
    const [oldest] = group;
    for (const listener of group)
      if (oldest !== undefined && !served.includes(listener))
        add(oldest, listener, 'because their protocols differ');
    for (const host of new Set(served.flatMap(hostsOf))) {
      const candidates = candidatesFor(served, host).filter(({ isNamed }) => isNamed);
      for (const [index, loser] of candidates.entries()) {
        const winner = candidates.slice(0, index).find((earlier) => hides(earlier, loser, host));
        const what = `where both match${host === '' ? '' : ` the host ${host}`}`;
        if (winner !== undefined) add(winner.listener, loser.listener, what);
      }
    }
  }
  return [...conflicts.values()];
}

function hostsOf({ hostname, routes, stream }: ServedListener): string[] {
  return [hostname, ...routes.keys(), ...(stream?.routes ?? []).map((each) => each.hostname)];
}

/** Whether the earlier listener takes some of the later one's traffic for a host. */
function hides({ listener: earlier }: Candidate, { listener: later }: Candidate, host: string): boolean {
  if (isExclusive(earlier) || isExclusive(later) || earlier.certificate?.cert !== later.certificate?.cert)
    return true;
  const paths = routesFor(later, host).map(({ path }) => path);
  return routesFor(earlier, host).some(({ path }) =>
    paths.some(
      (other) => path.path === other.path || matchesPath(path, other.path) || matchesPath(other, path.path),
    ),
  );
}
