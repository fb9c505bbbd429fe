import { type LabPlan, membersOf, type Timings } from './plan.ts';

/** The timings of a lab. Values are in seconds unless the name says otherwise. */
export interface Clocks {
  /**
   * etcd's heartbeat interval. A lab can use a longer interval than usual, because etcd members detect a dead
   * peer when its connection breaks. The longer interval halves the work that etcd does when idle. etcd
   * requires at least five heartbeats per election timeout.
   */
  readonly storeHeartbeatMs: number;
  readonly storeElectionMs: number;
  readonly leaderElection: { readonly lease: number; readonly renew: number; readonly retry: number };
  /** The duration of a node's Lease. The kubelet's renewal interval is a quarter of this. */
  readonly nodeLease: number;
  readonly nodeStatusUpdate: number;
  readonly nodeMonitorPeriodMs: number;
  readonly nodeMonitorGraceMs: number;
  /** The grace period of nodes that have not renewed their Lease since the controller manager started. */
  readonly nodeStartupGraceMs: number;
  /** How long a pod stays on an unreachable node. */
  readonly unreachableToleration: number;
  /**
   * How long a pod stays on a node that reports itself as not ready. The delay allows for a container engine
   * that is still starting.
   */
  readonly notReadyToleration: number;
  /**
   * Eviction slows down when at least this fraction of the nodes is unhealthy, provided that more than two
   * nodes are unhealthy.
   */
  readonly unhealthyZoneThreshold: number;
  /** The number of nodes per second whose pods are evicted. */
  readonly nodeEvictionRate: number;
  /**
   * The slower eviction rate, used in unhealthy zones with more than `largeClusterSizeThreshold` nodes. In
   * smaller unhealthy zones, eviction stops.
   */
  readonly secondaryNodeEvictionRate: number;
  readonly largeClusterSizeThreshold: number;
}

const CLOCKS: Readonly<Record<Exclude<Timings, 'light' | 'repair'>, Clocks>> = {
  lab: {
    storeHeartbeatMs: 200,
    storeElectionMs: 1000,
    leaderElection: { lease: 4, renew: 3, retry: 1 },
    nodeLease: 4,
    nodeStatusUpdate: 10,
    nodeMonitorPeriodMs: 500,
    nodeMonitorGraceMs: 3500,
    nodeStartupGraceMs: 30_000,
    unreachableToleration: 0,
    notReadyToleration: 30,
    unhealthyZoneThreshold: 0.55,
    nodeEvictionRate: 100,
    secondaryNodeEvictionRate: 0.1,
    largeClusterSizeThreshold: 0,
  },
  kubernetes: {
    storeHeartbeatMs: 100,
    storeElectionMs: 1000,
    leaderElection: { lease: 15, renew: 10, retry: 2 },
    nodeLease: 40,
    nodeStatusUpdate: 10,
    nodeMonitorPeriodMs: 5000,
    nodeMonitorGraceMs: 50_000,
    nodeStartupGraceMs: 60_000,
    unreachableToleration: 300,
    notReadyToleration: 300,
    unhealthyZoneThreshold: 0.55,
    nodeEvictionRate: 0.1,
    secondaryNodeEvictionRate: 0.01,
    largeClusterSizeThreshold: 50,
  },
};

/**
 * The target rate of Lease renewals across all nodes. Each renewal is a write to etcd, so nodes in a larger
 * lab renew less often.
 */
const RENEWALS_PER_SECOND = 100;
/**
 * The maximum factor by which node timings are slowed down, for each thousand nodes. With a larger factor,
 * detecting one of 1,000 nodes as dead would take nearly half a minute.
 */
const SLOWDOWN_MAX = 7;

const LIGHT_SLOWDOWN = 5;

/**
 * The timings for repairing nodes. A node stays Ready while its kubelet restarts, but a learner need not wait
 * long for it to become NotReady. Its pods then stay as long as upstream's.
 */
function repairClocks(): Clocks {
  const { unreachableToleration, notReadyToleration } = CLOCKS.kubernetes;
  return { ...withSlowerNodes(3), nodeStatusUpdate: 5, unreachableToleration, notReadyToleration };
}

export function clocksOf(timings: Timings): Clocks {
  if (timings === 'repair') return repairClocks();
  return timings === 'light' ? withSlowerNodes(LIGHT_SLOWDOWN) : CLOCKS[timings];
}

/** Returns a lab's timings. They are slowed down if the lab has more than 100 nodes. */
export function clocksOfLab(plan: LabPlan): Clocks {
  // If etcd has a single member, slow down its heartbeat. The member has no peers, and its heartbeat timer
  // would cause most of the CPU wake-ups in a light lab.
  if (plan.timings === 'light' && membersOf(plan, 'etcd').length === 1)
    return { ...clocksOf('light'), storeHeartbeatMs: 1000, storeElectionMs: 5000 };

  const nodes = membersOf(plan, 'node').length;
  const slowdownMax = Math.ceil(SLOWDOWN_MAX * Math.max(1, nodes / 1000));
  const slowdown = Math.min(slowdownMax, Math.ceil(nodes / RENEWALS_PER_SECOND));
  return plan.timings === 'lab' && slowdown > 1 ? withSlowerNodes(slowdown) : clocksOf(plan.timings);
}

function withSlowerNodes(slowdown: number): Clocks {
  const clocks = CLOCKS.lab;
  return {
    ...clocks,
    // Use upstream's longer timeouts, so that a busy leader keeps its Lease. A new leader would have to list
    // all objects again.
    leaderElection: CLOCKS.kubernetes.leaderElection,
    nodeLease: clocks.nodeLease * slowdown,
    nodeStatusUpdate: clocks.nodeStatusUpdate * slowdown,
    nodeMonitorPeriodMs: clocks.nodeMonitorPeriodMs * slowdown,
    // A node counts as unreachable after three missed renewals, as in a small lab.
    nodeMonitorGraceMs: clocks.nodeMonitorGraceMs + 3000 * (slowdown - 1),
    nodeStartupGraceMs: CLOCKS.kubernetes.nodeStartupGraceMs,
  };
}
