/**
 * Records when this process last saw a heartbeat of each node. The rule is in `msLeft`: a node is silent when
 * its last heartbeat is older than the grace period. Times are from this process's monotonic clock, because
 * the nodes' clocks may be wrong.
 *
 * kubelab adds NL-2, because a lab is often stopped or suspended together with its machine.
 *
 * In Kubernetes: `probeTimestamp` in `nodeHealthData`, which `tryUpdateNodeHealth` checks, in
 * pkg/controller/nodelifecycle/node_lifecycle_controller.go.
 *
 * Invariants
 *   NL-1  the startup grace period applies to a node until this process has seen a heartbeat from it, so that
 *         no pods are evicted while a stopped lab restarts slowly
 *   NL-2  if this process had no contact with the API server for some time, every node's deadline is extended
 *         by that time
 */
import {
  fixedGrace,
  type GracePolicy,
  type LastHeartbeat,
  type MakeGracePolicy,
  type SeenHeartbeats,
} from './grace-policy.ts';

export class NodeHeartbeats implements SeenHeartbeats {
  readonly nodes = new Map<string, LastHeartbeat>();
  readonly policy: GracePolicy;
  /** A longer time without contact with the API server is treated as an outage of this process (NL-2). */
  readonly contactGapMs: number;
  readonly #startupGraceMs: number;
  #lastContactMs: number;
  /** The time of the last heartbeat of any node. */
  #lastNodeMs: number;
  #outageEndMs: number;

  constructor(options: {
    readonly graceMs: number;
    readonly startupGraceMs: number;
    readonly nowMs: number;
    readonly makePolicy?: MakeGracePolicy | undefined;
  }) {
    const { graceMs, nowMs, makePolicy = fixedGrace } = options;
    this.contactGapMs = graceMs / 2;
    this.#startupGraceMs = options.startupGraceMs;
    this.#lastContactMs = nowMs;
    this.#lastNodeMs = nowMs;
    this.#outageEndMs = nowMs;
    this.policy = makePolicy(graceMs, nowMs, this);
  }

  /** Returns the time until the node's grace period ends, or 0 or less if it has ended (NL-1). */
  msLeft(node: string, nowMs: number): number {
    const known = this.nodes.get(node);
    if (known === undefined) return this.#startupGraceMs;

    const graceMs = known.isKnownAlive ? this.policy.graceOf(node, nowMs).graceMs : this.#startupGraceMs;
    return known.lastMs + graceMs - nowMs;
  }

  /**
   * Records that the node was seen. `isHeartbeat` is true if its Lease or its heartbeat time has changed.
   * Returns true for the first heartbeat, after which the shorter grace period applies.
   */
  record(node: string, nowMs: number, isHeartbeat: boolean): boolean {
    this.recordContact(nowMs);
    const known = this.nodes.get(node);
    if (known === undefined) this.nodes.set(node, { lastMs: nowMs, isKnownAlive: false });
    if (known === undefined || !isHeartbeat) return false;

    if (nowMs - this.#lastNodeMs > this.policy.graceOf(node, nowMs).outageMs) this.#outageEndMs = nowMs;
    this.#lastNodeMs = nowMs;
    this.policy.onHeartbeat?.(node, nowMs);

    const isFirst = !known.isKnownAlive;
    known.lastMs = nowMs;
    known.isKnownAlive = true;
    return isFirst;
  }

  /** Records a sign that the connection to the API server works: a changed Lease, or a response. */
  recordContact(nowMs: number): void {
    const gapMs = nowMs - this.#lastContactMs;
    this.#lastContactMs = nowMs;
    if (gapMs <= this.contactGapMs) return;

    for (const node of this.nodes.values()) node.lastMs += gapMs; // NL-2
    this.policy.onContactGap?.(gapMs);
  }

  forget(node: string): void {
    this.nodes.delete(node);
  }

  msSinceContact(nowMs: number): number {
    return nowMs - this.#lastContactMs;
  }

  isKnownAlive(node: string): boolean {
    return this.nodes.get(node)?.isKnownAlive === true;
  }

  /** Whether the node needs a closer look: before its first heartbeat, and late in its grace period. */
  isSuspect(node: string, nowMs: number): boolean {
    return !this.isKnownAlive(node) || this.msLeft(node, nowMs) <= this.contactGapMs;
  }

  /** Whether the last heartbeat is recent enough to be sure that the node is alive. */
  isHeartbeatOnTime(node: string, nowMs: number): boolean {
    const known = this.nodes.get(node);
    return known !== undefined && nowMs - known.lastMs <= this.policy.graceOf(node, nowMs).onTimeMs;
  }

  /**
   * Returns the time since the last outage that affected all nodes. The caller uses it to give each node a
   * full grace period after an outage, because nodes do not all recover at once.
   */
  msSinceOutage(nowMs: number): number {
    return nowMs - this.#outageEndMs;
  }
}
