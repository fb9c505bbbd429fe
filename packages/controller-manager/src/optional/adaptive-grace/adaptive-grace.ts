/**
 * Lengthens a node's grace period while the machine is slow. This is kubelab's own: Kubernetes has no such
 * rule, and waits a fixed 50 seconds by default. A lab waits only a few seconds, on a machine that may be
 * busy, so a fixed period would evict pods from healthy nodes. ADR 0003 has the details.
 *
 * `graceOf` is the result. `estimateMs` makes a cautious estimate from recent delays, and `#allowedMs`
 * shortens it while the other nodes show that the machine works.
 *
 * Invariants
 *   NL-4  the grace period is at least several times the longest recent heartbeat interval or request latency
 *   NL-6  punctual heartbeats from most nodes end a long grace period early, soon after the configured time
 */
import type { LongerGracePeriod } from '@kubelab/api/grace-period';
import type { Grace, GracePolicy, LastHeartbeat, SeenHeartbeats } from '../../node-lifecycle/grace-policy.ts';
import { LateTime } from './late-time.ts';
import { RecentMaximum, RepeatedWaits } from './recent-values.ts';

/**
 * A node counts as unresponsive once its last heartbeat is older than this factor times the longest recent
 * gap between heartbeats.
 */
const PAUSES_PER_GRACE = 3;
/**
 * A node counts as recently alive while the age of its last heartbeat is at most its longest gap between
 * heartbeats, multiplied by this factor.
 */
const PAUSES_WHILE_ALIVE = 1.5;
/**
 * This process's API request latency is multiplied by this factor to estimate the interval between a
 * kubelet's Lease renewals. Between two renewals, a kubelet on the same machine does about as much work as
 * ten API requests.
 */
const REQUESTS_PER_PAUSE = 10;
/**
 * While most nodes are punctual, a node may be silent for this factor times the configured grace period
 * (NL-6).
 */
const LONE_SILENCE_FACTOR = 1.5;
/**
 * A node that has recently been late while most nodes were punctual may be silent for this factor times as
 * long.
 */
const LONE_PAUSES_PER_GRACE = 2;
/** Even on a very slow machine, a node that is silent for longer than this counts as dead. */
const GRACE_MAX_MS = 60_000;
/** How long the median pause between heartbeats is cached before it is recalculated. */
const PACE_AGE_MAX_MS = 500;
/** Limits the size of the list of grace periods, which is written with each renewal of the leader's Lease. */
const LISTED_NODES_MAX = 10;
const MOST_ARE_LATE = 'the heartbeats of most nodes have been late';

/** The recent pauses between the heartbeats of one node. */
interface Pace {
  /** The pause between the last two heartbeats. */
  lastPauseMs: number;
  readonly pauses: RecentMaximum;
  /** The parts of these pauses during which most nodes were punctual. */
  readonly lonePauses: RecentMaximum;
  /** The total of `LateTime` at the last heartbeat. */
  lateTotalMs: number;
}

export class AdaptiveGrace implements GracePolicy {
  readonly #configuredMs: number;
  readonly #seen: SeenHeartbeats;
  readonly #paces = new WeakMap<LastHeartbeat, Pace>();
  /** The latencies of this process's API requests. */
  readonly #own: RepeatedWaits;
  readonly #late: LateTime;
  #median = { atMs: Number.NEGATIVE_INFINITY, pauseMs: 0 };

  constructor(configuredMs: number, nowMs: number, seen: SeenHeartbeats) {
    this.#configuredMs = configuredMs;
    this.#seen = seen;
    this.#own = new RepeatedWaits(configuredMs / 2);
    this.#late = new LateTime(configuredMs / 2, nowMs);
  }

  graceOf(node: string, nowMs: number): Grace {
    const outageMs = this.estimateMs(node, nowMs) / 2;
    const aliveMs = PAUSES_WHILE_ALIVE * this.#pauseMs(node, nowMs) || Number.POSITIVE_INFINITY;
    return { graceMs: this.#allowedMs(node, nowMs), onTimeMs: Math.min(aliveMs, outageMs), outageMs };
  }

  /** Returns the configured grace period, or a longer one if heartbeats arrive slowly (NL-4). */
  estimateMs(node: string, nowMs: number): number {
    return Math.max(
      this.#configuredMs,
      Math.min(PAUSES_PER_GRACE * this.#pauseMs(node, nowMs), GRACE_MAX_MS),
    );
  }

  /** Returns for how long the node may be silent: the estimate, or less if most nodes are punctual (NL-6). */
  #allowedMs(node: string, nowMs: number): number {
    const lonePauseMs = this.#paceOfName(node)?.lonePauses.longestMs(nowMs) ?? 0;
    const loneMs = Math.max(LONE_SILENCE_FACTOR * this.#configuredMs, LONE_PAUSES_PER_GRACE * lonePauseMs);
    return Math.min(this.estimateMs(node, nowMs), loneMs + this.#lateMs(node, nowMs));
  }

  onHeartbeat(node: string, nowMs: number): void {
    const known = this.#seen.nodes.get(node);
    if (known === undefined) return;
    const pace = this.#paceOf(known);
    const pauseMs = nowMs - known.lastMs;
    const graceMs = this.estimateMs(node, nowMs);

    // Ignore a pause during which only this node was down, because it says nothing about normal intervals.
    // Pauses that are caused by slowness still count, and can be told apart: a slow node is late every time,
    // and on a slow machine the other nodes are late too.
    const wasOnlyOneDown =
      pace.lastPauseMs <= graceMs / 2 &&
      ((pauseMs > graceMs && this.#seen.msSinceOutage(nowMs) >= pauseMs) ||
        (pauseMs > this.#configuredMs && this.#areOthersOnTime(known, nowMs)));
    if (known.isKnownAlive && !wasOnlyOneDown && pauseMs <= PAUSES_PER_GRACE * graceMs) {
      const wasMarkedDown =
        pace.lastPauseMs <= this.#configuredMs / 2 && pauseMs > this.#allowedMs(node, nowMs);
      if (!wasMarkedDown) pace.lonePauses.add(pauseMs - this.#lateMs(node, nowMs), nowMs);
      pace.pauses.add(pauseMs, nowMs);
    }

    this.#late.record(node, pauseMs, this.#seen.nodes.size, nowMs);
    pace.lateTotalMs = this.#late.totalMs(nowMs);
    pace.lastPauseMs = known.isKnownAlive ? pauseMs : 0;
  }

  onContactGap(gapMs: number): void {
    this.#late.skip(gapMs);
  }

  /** If the API server is slow for this process, it is also slow to renew the nodes' Leases. */
  onRequest(tookMs: number, nowMs: number): void {
    this.#own.add(tookMs, nowMs);
  }

  annotation(nowMs: number): string | undefined {
    const periods = this.longerGracePeriods(nowMs);
    return periods.length === 0 ? undefined : JSON.stringify(periods);
  }

  /** Lists the grace period of most nodes, and the nodes with a longer one. Omits the configured value. */
  longerGracePeriods(nowMs: number): LongerGracePeriod[] {
    const entry = (node: string | undefined, reason: string): LongerGracePeriod => ({
      node,
      graceMs: Math.round(this.#allowedMs(node ?? '', nowMs) / 100) * 100,
      configuredMs: this.#configuredMs,
      reason: this.#lateMs(node ?? '', nowMs) > 0 ? MOST_ARE_LATE : reason,
    });
    const isFromRequests = this.#commonPauseMs(nowMs) > this.#median.pauseMs;
    const common = entry(undefined, isFromRequests ? 'API requests have been slow' : MOST_ARE_LATE);

    const own = [...this.#seen.nodes]
      .filter(
        ([node, { isKnownAlive, lastMs }]) => isKnownAlive && nowMs - lastMs < this.#allowedMs(node, nowMs),
      )
      .map(([node]) => entry(node, 'its heartbeats have been late'))
      .filter(({ graceMs }) => graceMs > common.graceMs)
      .toSorted((a, b) => b.graceMs - a.graceMs);
    return [common, ...own.slice(0, LISTED_NODES_MAX)].filter(
      ({ graceMs }) => graceMs > this.#configuredMs + 50,
    );
  }

  /** Whether most other nodes have recently stayed within the configured grace period, despite stalls. */
  #areOthersOnTime(late: LastHeartbeat, nowMs: number): boolean {
    const others = [...this.#seen.nodes.values()].filter((node) => node !== late && node.isKnownAlive);
    const onTime = others.filter(
      (node) =>
        Math.max(nowMs - node.lastMs, this.#paceOf(node).pauses.longestMs(nowMs)) <= this.#configuredMs,
    );
    return onTime.length > others.length / 2;
  }

  /** Returns for how long most nodes have been late since the node's last heartbeat. */
  #lateMs(node: string, nowMs: number): number {
    const pace = this.#paceOfName(node);
    return pace === undefined ? this.#late.currentMs(nowMs) : this.#late.totalMs(nowMs) - pace.lateTotalMs;
  }

  /** Returns the longest pause to expect between the node's heartbeats. */
  #pauseMs(node: string, nowMs: number): number {
    return Math.max(this.#paceOfName(node)?.pauses.longestMs(nowMs) ?? 0, this.#commonPauseMs(nowMs));
  }

  /**
   * Returns the median, across nodes, of the longest recent pause between heartbeats, or more if requests are
   * slow. The median prevents one unreliable node from extending every grace period.
   */
  #commonPauseMs(nowMs: number): number {
    if (nowMs - this.#median.atMs > PACE_AGE_MAX_MS) {
      const pauses = [...this.#seen.nodes.values()]
        .filter(({ isKnownAlive }) => isKnownAlive)
        .map((node) => this.#paceOf(node).pauses.longestMs(nowMs))
        .toSorted((a, b) => a - b);
      this.#median = { atMs: nowMs, pauseMs: pauses[Math.floor((pauses.length - 1) / 2)] ?? 0 };
    }
    return Math.max(this.#median.pauseMs, REQUESTS_PER_PAUSE * this.#own.longestMs(nowMs));
  }

  #paceOfName(node: string): Pace | undefined {
    const known = this.#seen.nodes.get(node);
    return known && this.#paceOf(known);
  }

  #paceOf(node: LastHeartbeat): Pace {
    return this.#paces.getOrInsertComputed(node, newPace);
  }
}

function newPace(): Pace {
  return { lastPauseMs: 0, pauses: new RecentMaximum(), lonePauses: new RecentMaximum(), lateTotalMs: 0 };
}
