/**
 * The node lifecycle controller detects nodes that have stopped sending heartbeats ("silent" nodes). It sets
 * their Ready condition to Unknown, taints them, and marks their pods as not ready. It deletes no pods: the
 * taint eviction controller does that when it sees a NoExecute taint (an "eviction taint").
 *
 * A heartbeat is a renewal of the node's Lease, or a new heartbeat time in its status. heartbeats.ts keeps
 * each node's deadline, and zones.ts limits how fast the nodes of a zone get eviction taints. Start reading
 * at `reconcile`.
 *
 * In Kubernetes: `monitorNodeHealth` in pkg/controller/nodelifecycle/node_lifecycle_controller.go.
 *
 * Reads: nodes, leases, pods (cache). Writes: nodes/status, nodes (taints), pods/status.
 * Invariants
 *   NL-3  a node is only marked Unknown if the API server has answered a recent request
 *   NL-5  no pod is evicted for missed heartbeats while all nodes are silent, or within one grace period
 *         after such an outage
 */
import { getCondition, isMemberPod, isPodReady, Lease, Node, Pod, semanticEqual } from '@kubelab/api';
import { GRACE_PERIODS_ANNOTATION } from '@kubelab/api/grace-period';
import { type ControllerDeps, type ControllerSpec, done, type Result } from '@kubelab/client';
import { assert, rfc3339 } from '@kubelab/component-base';
import type { ControllerManagerFlags } from '../flags.ts';
import type { ControllerManagerOptions } from '../registration.ts';
import { indexByNode } from '../shared/node-index.ts';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { setPodCondition } from '../shared/pod-condition.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { ifThere, patchSeen } from '../shared/writes.ts';
import {
  evictionTaintForCondition,
  type EvictionDecision,
  hasEvictionTaint,
  readiness,
  type CachedNode,
  silentConditions,
  wantedTaints,
} from './plan.ts';
import type { MakeGracePolicy } from './grace-policy.ts';
import { NodeHeartbeats } from './heartbeats.ts';
import { collectZones, countEviction } from './zone-metrics.ts';
import { type EvictionLimits, areAllDown, ZonePace, zoneOf, zonesOf } from './zones.ts';

export type NodeLifecycleFlags = EvictionLimits &
  Pick<
    ControllerManagerFlags,
    'node-monitor-period' | 'node-monitor-grace-period' | 'node-startup-grace-period'
  >;

interface NodeLifecycleOptions
  extends Pick<ControllerManagerOptions, 'cacheClient' | 'processStartMs' | 'leaseAnnotations'> {
  /** Replaces Kubernetes' fixed grace period. */
  readonly adaptiveGrace?: MakeGracePolicy;
}

const LEASE_NAMESPACE = 'kube-node-lease';
const WORKERS = 8;

/**
 * Creates the node lifecycle controller. It reads Leases with `cacheClient`, because upstream's RBAC role for
 * this controller does not allow reading them. `processStartMs` is the wall-clock time at which this process
 * started, which can be long before it became the leader.
 */
export function nodeLifecycleController(
  deps: ControllerDeps,
  flags: NodeLifecycleFlags,
  {
    cacheClient = deps.client,
    processStartMs = Number.POSITIVE_INFINITY,
    leaseAnnotations,
    adaptiveGrace,
  }: NodeLifecycleOptions = {},
): ControllerSpec {
  const { client, informers, events, clock } = deps;
  const nodes = informers.of(Node);
  const leases = informers.of(Lease);
  const pods = informers.of(Pod);

  const heartbeats = new NodeHeartbeats({
    graceMs: flags['node-monitor-grace-period'],
    startupGraceMs: flags['node-startup-grace-period'],
    nowMs: clock.monotonic(),
    makePolicy: adaptiveGrace,
  });
  const checkIntervalMs = heartbeats.contactGapMs / 2;
  const evictionRate = new ZonePace();
  /** The last readiness that this controller has seen, to detect when a node stops being ready. */
  const lastReadiness = new Map<string, string>();
  let lastZoneStates = '';
  const podsOn = indexByNode(pods);
  deps.metrics?.onScrape((scrape) => collectZones(scrape, nodes.list()));
  leaseAnnotations?.set(GRACE_PERIODS_ANNOTATION, () => heartbeats.policy.annotation?.(clock.monotonic()));

  return {
    name: 'node-lifecycle',
    workers: WORKERS,
    watch(enqueue) {
      nodes.addHandler({
        onAdd: (node) => {
          heartbeats.record(node.metadata.name, clock.monotonic(), false);
          enqueue(node.metadata.name);
        },
        onUpdate: (old, node) => {
          const isHeartbeat = statusHeartbeatTime(old) !== statusHeartbeatTime(node);
          heartbeats.record(node.metadata.name, clock.monotonic(), isHeartbeat);
          enqueue(node.metadata.name);
          if (readiness(old) !== readiness(node) || zoneOf(old) !== zoneOf(node))
            requeueIfZonesChanged(enqueue);
        },
        onDelete: (node) => {
          heartbeats.forget(node.metadata.name);
          lastReadiness.delete(node.metadata.name);
          recordEvent(
            node,
            'RemovingNode',
            `Node ${node.metadata.name} event: Removing Node ${node.metadata.name} from Controller`,
          );
          requeueIfZonesChanged(enqueue);
        },
      });

      // Every node renews its lease every few seconds, so renewals are only recorded. Only a node's first
      // heartbeat triggers a reconcile.
      const recordLease = (lease: Cached<Lease>, isHeartbeat: boolean) => {
        const { name, namespace } = lease.metadata;
        if (namespace === LEASE_NAMESPACE && nodes.get(name) !== undefined) {
          if (heartbeats.record(name, clock.monotonic(), isHeartbeat)) enqueue(name);
        } else heartbeats.recordContact(clock.monotonic());
      };
      // Only an update of a lease counts as a heartbeat. A newly listed lease does not, because its last
      // renewal may be arbitrarily old.
      leases.addHandler({
        onAdd: (lease) => recordLease(lease, false),
        onUpdate: (_old, lease) => recordLease(lease, true),
      });
    },
    reconcile,
  };

  /** Checks one node. Silence causes no event, so each check schedules the next. */
  async function reconcile(name: string): Promise<Result> {
    const cached = nodes.get(name);
    if (cached === undefined) return done;

    if (!lastReadiness.has(name)) {
      lastReadiness.set(name, readiness(cached));
      recordEvent(cached, 'RegisteredNode', `Node ${name} event: Registered Node ${name} in Controller`);
      if (hasRenewedSinceProcessStart(name)) heartbeats.record(name, clock.monotonic(), true);
    }

    // A node is suspect before its first heartbeat, and in the second half of its grace period. The cache may
    // be stale, so read its Lease from the API server, several times before the node is marked Unknown.
    let nowMs = clock.monotonic();
    const isSuspect = heartbeats.isSuspect(name, nowMs);
    const isMarked = getCondition(cached.status?.conditions, 'Ready')?.status === 'Unknown';
    const isOverdue = heartbeats.msLeft(name, nowMs) <= 0 && !isMarked;
    const mayTurnSilent =
      isOverdue || (isSuspect && readiness(cached) === 'True' && heartbeats.isKnownAlive(name));
    if (mayTurnSilent || (isSuspect && heartbeats.msSinceContact(nowMs) > checkIntervalMs)) {
      await readLease(name);
      nowMs = clock.monotonic();
    }

    // #region silence
    const graceLeftMs = heartbeats.msLeft(name, nowMs);
    let node = cached;
    if (graceLeftMs <= 0) {
      // This process has just heard from the API server, so the problem is not its own connection.
      assert(heartbeats.msSinceContact(nowMs) <= heartbeats.contactGapMs, 'NL-3');
      node = await markUnknown(cached);
    }

    const waitMs = await updateTaints(node);
    await markPodsNotReadyIfUnknown(node);
    // #endregion

    const nextMs = graceLeftMs > 0 ? msUntilNextCheck(graceLeftMs, isSuspect) : flags['node-monitor-period'];
    return { requeueAfterMs: Math.max(1, Math.min(nextMs, waitMs ?? Number.POSITIVE_INFINITY)) };
  }

  /**
   * Whether the node has renewed its lease since this process started. Such a node is already running, so a
   * new leader need not give it the startup grace period (NL-1).
   */
  function hasRenewedSinceProcessStart(name: string): boolean {
    const renewedMs = Date.parse(leases.get(`${LEASE_NAMESPACE}/${name}`)?.spec.renewTime ?? '');
    // Ignore a renewal time in the future, because it comes from a clock that is ahead.
    return renewedMs > processStartMs && renewedMs <= clock.now();
  }

  /**
   * Returns the delay until a node's next check. Checks are more frequent in the second half of the grace
   * period, so that the decision is based on fresh data.
   */
  function msUntilNextCheck(graceLeftMs: number, isSuspect: boolean): number {
    if (isSuspect) return Math.ceil(Math.min(graceLeftMs, checkIntervalMs));
    // Do not wait for the end of an extended grace period, because it shrinks again when the slowness is
    // over.
    return Math.ceil(Math.min(graceLeftMs, flags['node-monitor-grace-period']) - heartbeats.contactGapMs);
  }

  /**
   * Reads the node's lease from the API server, which may have a newer one than the cache. The response also
   * confirms that the connection works, and its latency shows how slow the machine currently is.
   */
  async function readLease(name: string): Promise<void> {
    const startMs = clock.monotonic();
    const { items } = await cacheClient.list(Lease, {
      namespace: LEASE_NAMESPACE,
      fieldSelector: `metadata.name=${name}`,
    });

    const nowMs = clock.monotonic();
    heartbeats.recordContact(nowMs);
    heartbeats.policy.onRequest?.(nowMs - startMs, nowMs);

    const cachedRenewTime = leases.get(`${LEASE_NAMESPACE}/${name}`)?.spec.renewTime;
    if (items[0] !== undefined && items[0].spec.renewTime !== cachedRenewTime)
      heartbeats.record(name, nowMs, true);
  }

  async function markUnknown(node: CachedNode): Promise<CachedNode> {
    const conditions = silentConditions(node, rfc3339(clock.now()));
    if (semanticEqual(conditions, node.status?.conditions)) return node;
    return await client.updateStatus(Node, { ...node, status: { ...node.status, conditions } });
  }

  /**
   * Updates the taints of the node. If adding an eviction taint has to wait, returns the time in ms until the
   * next attempt.
   */
  async function updateTaints(node: CachedNode): Promise<number | undefined> {
    const { decision, waitMs } = decideEviction(node);
    const taints = wantedTaints(node, decision, rfc3339(clock.now()));
    if (!semanticEqual(taints, node.spec.taints)) await patchSeen(client, Node, node, { spec: { taints } });
    if (decision === 'evict' && !hasEvictionTaint(node)) countEviction(deps.metrics, node);
    return waitMs;
  }

  /** Decides whether to add eviction taints (`evict`), remove them (`spare`) or change nothing (`hold`). */
  function decideEviction(node: CachedNode): {
    readonly decision: EvictionDecision;
    readonly waitMs?: number;
  } {
    // Return early for a Ready node. Most passes are for Ready nodes, and they do not need the scan of all
    // other nodes below.
    if (evictionTaintForCondition(node) === undefined) return { decision: 'spare' };

    // If all nodes seem to be down, the problem is more likely in the control plane (NL-5).
    if (areAllDown(allNodesWith(node), isHeartbeatOnTime)) return { decision: 'spare' };
    if (hasEvictionTaint(node)) return { decision: 'evict' };

    // After an outage, nodes whose Ready condition is Unknown get an extra grace period. Nodes that report
    // NotReady themselves do not.
    const isSilent = readiness(node) === 'Unknown';
    const remainingGraceMs =
      heartbeats.policy.graceOf(node.metadata.name, clock.monotonic()).graceMs -
      heartbeats.msSinceOutage(clock.monotonic());
    if (isSilent && remainingGraceMs > 0) return { decision: 'hold', waitMs: remainingGraceMs };

    // Each zone has a token bucket, and tainting a node takes one token.
    const zoneName = zoneOf(node);
    const tokenMs = evictionRate.msUntilToken(zoneName, clock.monotonic());
    if (tokenMs > 0) return { decision: 'hold', waitMs: tokenMs };
    const zone = zonesOf(allNodesWith(node), flags, isHeartbeatOnTime).get(zoneName);
    const waitMs = zone === undefined ? undefined : evictionRate.take(zoneName, zone, clock.monotonic());
    if (waitMs === 0) return { decision: 'evict' };
    return waitMs === undefined ? { decision: 'hold' } : { decision: 'hold', waitMs };
  }

  async function markPodsNotReadyIfUnknown(node: CachedNode): Promise<void> {
    const { name } = node.metadata;
    const ready = readiness(node);
    const wasReady = lastReadiness.get(name) === 'True';

    // Mark the node's pods as not ready, because an unresponsive kubelet cannot do that itself. A kubelet
    // that reports NotReady is still responsible for the status of its pods.
    if (ready === 'Unknown') {
      if (wasReady) recordEvent(node, 'NodeNotReady', `Node ${name} status is now: NodeNotReady`);
      const nowText = rfc3339(clock.now());
      // A member pod stands for one of the lab's own processes, and gets its status from the supervisor.
      await allOrThrow(
        podsOn(name)
          .filter((pod) => isPodReady(pod) && !isMemberPod(pod))
          .map((pod) => ifThere(() => markPodNotReady(pod, nowText))),
      );
    }

    lastReadiness.set(name, ready);
  }

  async function markPodNotReady(pod: CachedPod, nowText: string): Promise<void> {
    await setPodCondition(client, pod, { type: 'Ready', status: 'False' }, nowText);
    events.event(pod, 'Warning', 'NodeNotReady', 'Node is not ready');
  }

  function isHeartbeatOnTime(node: CachedNode): boolean {
    return heartbeats.isHeartbeatOnTime(node.metadata.name, clock.monotonic());
  }

  /** Returns all nodes, with `node` in place of its cached version, which may be older. */
  function allNodesWith(node: CachedNode): CachedNode[] {
    return nodes.list().map((other) => (other.metadata.name === node.metadata.name ? node : other));
  }

  /** Checks the unhealthy nodes again if a zone's health, which sets its eviction rate, has changed. */
  function requeueIfZonesChanged(enqueue: (key: string) => void): void {
    const states = JSON.stringify([...zonesOf(nodes.list(), flags, isHeartbeatOnTime)]);
    if (states === lastZoneStates) return;
    lastZoneStates = states;

    for (const node of nodes.list())
      if (evictionTaintForCondition(node) !== undefined) enqueue(node.metadata.name);
  }

  function recordEvent(node: CachedNode, reason: string, message: string): void {
    const { name } = node.metadata;
    // Use the node's name as the UID in the event, because `kubectl describe node` looks up events that way.
    events.event({ kind: 'Node', metadata: { name, uid: name } }, 'Normal', reason, message);
  }
}

function statusHeartbeatTime(node: CachedNode): string | undefined {
  return getCondition(node.status?.conditions, 'Ready')?.lastHeartbeatTime;
}
