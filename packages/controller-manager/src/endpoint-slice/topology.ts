/**
 * Computes hints for `service.kubernetes.io/topology-mode: Auto`. Each zone is assigned endpoints in
 * proportion to the CPU of its nodes, starting with the endpoints that run in that zone. Pure; upstream:
 * `topologycache`.
 */
import { amountOf, isNodeReady, type Node } from '@kubelab/api';
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import type { Cached } from '../shared/objects.ts';

/** The fraction by which the traffic to a zone's endpoints may exceed their fair share. */
const OVERLOAD_MAX = 0.2;
const ZONE = 'topology.kubernetes.io/zone';
const CONTROL_PLANE = [CONTROL_PLANE_ROLE, 'node-role.kubernetes.io/master'];
const ANNOTATIONS = ['service.kubernetes.io/topology-aware-hints', 'service.kubernetes.io/topology-mode'];

/** Upstream's messages for why there are no hints. */
export const NO_HINTS = {
  nodes: 'Insufficient Node information: allocatable CPU or zone not specified on one or more nodes',
  endpoints: 'Insufficient number of endpoints',
  overload: 'Unable to allocate minimum required endpoints to each zone without exceeding overload threshold',
  zone: 'One or more endpoints do not have a zone specified',
} as const;

export function wantsTopologyHints(annotations: Readonly<Record<string, string>> | undefined): boolean {
  const mode = ANNOTATIONS.map((name) => annotations?.[name]).find((value) => value !== undefined);
  return mode === 'Auto' || mode === 'auto';
}

/**
 * Returns each zone's share of the CPU of all Ready nodes. Returns undefined if a node does not report its
 * CPU or zone, or if there is only one zone.
 */
export function zoneShares(nodes: readonly Cached<Node>[]): ReadonlyMap<string, number> | undefined {
  const cpu = new Map<string, number>();
  for (const { metadata, status } of nodes) {
    if (CONTROL_PLANE.some((label) => metadata.labels?.[label] !== undefined)) continue;
    if (!isNodeReady({ status })) continue;
    const zone = metadata.labels?.[ZONE] ?? '';
    const millis = amountOf('cpu', status?.allocatable?.cpu ?? '0');
    if (zone === '' || millis === 0) return undefined;
    cpu.set(zone, (cpu.get(zone) ?? 0) + millis);
  }
  if (cpu.size < 2) return undefined;
  const total = [...cpu.values()].reduce((sum, millis) => sum + millis, 0);
  return new Map(
    [...cpu].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([zone, millis]) => [zone, millis / total]),
  );
}

export type HintedZones =
  | { readonly zones: readonly string[] }
  /** The reason why hints cannot be allocated. */
  | { readonly problem: string };

/**
 * Assigns each ready endpoint to a zone. `endpointZones` has the zone in which each endpoint runs. The result
 * is deterministic.
 */
export function allocateZones(
  endpointZones: readonly (string | undefined)[],
  shares: ReadonlyMap<string, number> | undefined,
): HintedZones {
  if (shares === undefined) return { problem: NO_HINTS.nodes };
  const count = endpointZones.length;
  const size = `(${count} endpoints, ${shares.size} zones)`;
  if (shares.size > count) return { problem: `${NO_HINTS.endpoints} ${size}` };
  const limits = new Map(
    [...shares].map(([zone, share]) => {
      const minimum = Math.ceil((share * count) / (1 + OVERLOAD_MAX));
      return [zone, { minimum, desired: Math.max(share * count, minimum) }];
    }),
  );
  const spare = count - [...limits.values()].reduce((sum, { minimum }) => sum + minimum, 0);
  if (spare < 0) return { problem: `${NO_HINTS.overload} ${size}` };
  if (endpointZones.some((zone) => zone === undefined)) return { problem: NO_HINTS.zone };

  const zones = endpointZones.map((zone = '') => zone);
  const held = new Map<string, number>();
  for (const zone of zones) held.set(zone, (held.get(zone) ?? 0) + 1);
  /**
   * Returns how many endpoints a zone has beyond its share. In a zone without nodes, all endpoints are
   * surplus.
   */
  const surplusOf = (zone: string) => (held.get(zone) ?? 0) - (limits.get(zone)?.desired ?? 0);
  for (;;) {
    const all = [...new Set([...held.keys(), ...limits.keys()])].toSorted(
      (a, b) => surplusOf(b) - surplusOf(a),
    );
    const [giver = ''] = all;
    const receiver = all.findLast((zone) => limits.has(zone)) ?? '';
    const [surplus, lack] = [surplusOf(giver), -surplusOf(receiver)];
    if (giver === receiver || surplus <= 0 || lack <= 0) break;
    const minimum = limits.get(receiver)?.minimum ?? 0;
    const isBelowMinimum = (held.get(receiver) ?? 0) < minimum;
    const isAboveMaximum = (held.get(giver) ?? 0) > (limits.get(giver)?.minimum ?? 0) + spare;
    if (surplus < 1 && lack < 1 && !isBelowMinimum && !isAboveMaximum) break;
    zones[zones.lastIndexOf(giver)] = receiver;
    held.set(giver, (held.get(giver) ?? 0) - 1);
    held.set(receiver, (held.get(receiver) ?? 0) + 1);
  }
  return { zones };
}
