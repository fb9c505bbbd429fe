/**
 * Limits how fast the nodes of a zone get eviction taints. If many nodes in a zone go silent at once, the
 * cause is probably the network, and their pods are still running. Eviction then slows down or stops.
 * `zonesOf` determines each zone's state and rate, and `ZonePace` enforces the rate.
 *
 * In Kubernetes: `ComputeZoneState` and `handleDisruption` in
 * pkg/controller/nodelifecycle/node_lifecycle_controller.go.
 */
import type { ControllerManagerFlags } from '../flags.ts';
import { readiness, type CachedNode } from './plan.ts';

export type EvictionLimits = Pick<
  ControllerManagerFlags,
  | 'unhealthy-zone-threshold'
  | 'node-eviction-rate'
  | 'secondary-node-eviction-rate'
  | 'large-cluster-size-threshold'
>;

export type ZoneState = 'Normal' | 'PartialDisruption' | 'FullDisruption';

export interface Zone {
  readonly state: ZoneState;
  /** The eviction rate in nodes per second. 0 disables eviction. */
  readonly evictionRate: number;
}

export function zoneOf(node: CachedNode): string {
  const labels = node.metadata.labels ?? {};
  return `${labels['topology.kubernetes.io/region'] ?? ''}:${labels['topology.kubernetes.io/zone'] ?? ''}`;
}

/**
 * Returns the state of each zone. A node only counts as ready if it is marked Ready and `isHeartbeatOnTime`
 * reports a recent heartbeat. An outage of many nodes is therefore detected before the first of them is
 * marked Unknown.
 */
export function zonesOf(
  nodes: readonly CachedNode[],
  limits: EvictionLimits,
  isHeartbeatOnTime: (node: CachedNode) => boolean,
): Map<string, Zone> {
  const zones = [...Map.groupBy(nodes, zoneOf)].map(([name, all]): [string, Zone] => {
    const members = all.filter(isCounted);
    const ready = members.filter((node) => readiness(node) === 'True' && isHeartbeatOnTime(node));
    const state = stateOf(ready.length, members.length, limits);
    return [name, { state, evictionRate: rateOf(state, members.length, limits) }];
  });
  return new Map(zones);
}

/**
 * Whether all zones are fully disrupted, which means that no node is healthy. The likely cause is then the
 * controller manager's own network connection, so no pods are evicted.
 */
export function areAllDown(
  nodes: readonly CachedNode[],
  isHeartbeatOnTime: (node: CachedNode) => boolean,
): boolean {
  const counted = nodes.filter(isCounted);
  return counted.length > 0 && !counted.some((node) => readiness(node) === 'True' && isHeartbeatOnTime(node));
}

/** Nodes with the `exclude-disruption` label do not count towards the health of their zone. */
export function isCounted(node: CachedNode): boolean {
  return node.metadata.labels?.['node.kubernetes.io/exclude-disruption'] === undefined;
}

function stateOf(ready: number, size: number, limits: EvictionLimits): ZoneState {
  const silent = size - ready;
  if (ready === 0 && silent > 0) return 'FullDisruption';
  return silent > 2 && silent / size >= limits['unhealthy-zone-threshold'] ? 'PartialDisruption' : 'Normal';
}

function rateOf(state: ZoneState, size: number, limits: EvictionLimits): number {
  if (state !== 'PartialDisruption') return limits['node-eviction-rate'];
  return size > limits['large-cluster-size-threshold'] ? limits['secondary-node-eviction-rate'] : 0;
}

/** A token bucket of size 1 for each zone. Each node that gets an eviction taint needs a token. */
export class ZonePace {
  readonly #zones = new Map<string, { state: ZoneState; nextMs: number }>();

  /**
   * Returns the milliseconds until the zone's next eviction token. A result of 0 or less means that a token
   * may be available now.
   */
  msUntilToken(name: string, nowMs: number): number {
    return (this.#zones.get(name)?.nextMs ?? 0) - nowMs;
  }

  /**
   * Tries to take a token. Returns 0 on success, otherwise the milliseconds until the zone's next token, or
   * undefined if eviction is disabled in the zone.
   */
  take(name: string, { state, evictionRate }: Zone, nowMs: number): number | undefined {
    if (evictionRate <= 0) return undefined;
    const tokenMs = 1000 / evictionRate;
    const last = this.#zones.get(name);
    // A zone that has just entered PartialDisruption must wait for its first eviction token, because most of
    // its nodes may return soon.
    const isSlowedDown = state === 'PartialDisruption' && last?.state !== state;
    const nextMs = isSlowedDown ? nowMs + tokenMs : (last?.nextMs ?? 0);
    const isTaken = nextMs <= nowMs;
    this.#zones.set(name, { state, nextMs: isTaken ? nowMs + tokenMs : nextMs });
    return isTaken ? 0 : nextMs - nowMs;
  }
}
