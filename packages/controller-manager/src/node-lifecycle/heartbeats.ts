/**
 * Records when this process last saw a heartbeat of each node, using its own monotonic clock instead of the nodes' timestamps.
 * Periods in which it saw nothing at all (a stopped lab, an unreachable API server, a pause of this process) do not count against
 * any node. On a slow machine every node gets more time.
 *
 * Invariants
 *   NL-1  the startup grace period applies to a node until this process has seen a heartbeat from it, so that no pods are evicted
 *         while a stopped lab restarts slowly
 *   NL-2  if this process saw no heartbeats at all for some time, every node's deadline is extended by that time
 *   NL-4  the grace period is at least several times the longest recent heartbeat interval or request latency
 *   NL-6  punctual heartbeats from most nodes end a long grace period early, soon after the configured time
 */
import type { LongerGracePeriod } from '@kubelab/api/grace-period';
import { LateTime } from './late-time.ts';

/** A node counts as unresponsive once its last heartbeat is older than this factor times the longest recent gap between heartbeats. */
const PAUSES_PER_GRACE = 3;
/**
 * A node counts as recently alive while the age of its last heartbeat is at most its longest gap between heartbeats, multiplied by this
 * factor.
 */
const PAUSES_WHILE_ALIVE = 1.5;
/**
 * This process's API request latency is multiplied by this factor to estimate the interval between a kubelet's Lease renewals. Between two
 * renewals, a kubelet on the same machine does about as much work as ten API requests.
 */
const REQUESTS_PER_PAUSE = 10;
/** While most nodes are punctual, a node may be silent for this factor times the configured grace period (NL-6). */
const LONE_SILENCE_FACTOR = 1.5;
/** A node that has recently been late while most nodes were punctual may be silent for this factor times as long. */
const LONE_PAUSES_PER_GRACE = 2;
/** A measured heartbeat gap or request latency is remembered for at least this long, and for at most twice as long. */
const PACE_WINDOW_MS = 30_000;
/** Even on a very slow machine, a node that is silent for longer than this counts as dead. */
const GRACE_MAX_MS = 60_000;
/** How long the median pause between heartbeats is cached before it is recalculated. */
const PACE_AGE_MAX_MS = 500;
/** Limits the size of the list of grace periods, which is written with each renewal of the leader's Lease. */
const LISTED_NODES_MAX = 10;
const MOST_ARE_LATE = 'the heartbeats of most nodes have been late';

interface NodeRecord {
  lastMs: number;
  /** The pause between the last two heartbeats. */
  lastPauseMs: number;
  isKnownAlive: boolean;
  readonly pauses: RecentMaximum;
  /** The parts of these pauses during which most nodes were punctual. */
  readonly lonePauses: RecentMaximum;
  /** The total of `LateTime` at the last heartbeat. */
  lateTotalMs: number;
}

export class NodeHeartbeats {
  readonly #graceMs: number;
  readonly #startupGraceMs: number;
  readonly #nodes = new Map<string, NodeRecord>();
  /** The latencies of this process's API requests. */
  readonly #own: RepeatedWaits;
  readonly #late: LateTime;
  #pace = { atMs: Number.NEGATIVE_INFINITY, pauseMs: 0 };
  #lastContactMs: number;
  #lastNodeMs: number;
  #outageEndMs: number;

  constructor(options: {
    readonly graceMs: number;
    readonly startupGraceMs: number;
    readonly nowMs: number;
  }) {
    this.#graceMs = options.graceMs;
    this.#own = new RepeatedWaits(options.graceMs / 2);
    this.#late = new LateTime(options.graceMs / 2, options.nowMs);
    this.#startupGraceMs = options.startupGraceMs;
    this.#lastContactMs = options.nowMs;
    this.#lastNodeMs = options.nowMs;
    this.#outageEndMs = options.nowMs;
  }

  /**
   * Records that the node was seen. `isHeartbeat` is true if its lease or heartbeat has changed. Returns true for the first
   * heartbeat, after which the shorter grace period applies.
   */
  record(node: string, nowMs: number, isHeartbeat: boolean): boolean {
    this.recordContact(nowMs);
    const known = this.#nodes.get(node);
    if (known === undefined) {
      this.#nodes.set(node, {
        lastMs: nowMs,
        lastPauseMs: 0,
        isKnownAlive: false,
        pauses: new RecentMaximum(),
        lonePauses: new RecentMaximum(),
        lateTotalMs: 0,
      });
      return false;
    }
    if (!isHeartbeat) return false;
    if (nowMs - this.#lastNodeMs > this.graceMs(node, nowMs) / 2) this.#outageEndMs = nowMs;
    this.#lastNodeMs = nowMs;
    const isFirst = !known.isKnownAlive;
    const pauseMs = nowMs - known.lastMs;
    const graceMs = this.graceMs(node, nowMs);
    // Ignore a heartbeat gap during which only this node was down, because such a gap says nothing about normal intervals. Gaps that are
    // caused by slowness still count, and can be told apart: a slow node is late every time, and on a slow machine the other nodes are late
    // too.
    const wasOnlyOneDown =
      known.lastPauseMs <= graceMs / 2 &&
      ((pauseMs > graceMs && this.msSinceOutage(nowMs) >= pauseMs) ||
        (pauseMs > this.#graceMs && this.#areOthersOnTime(known, nowMs)));
    if (!isFirst && !wasOnlyOneDown && pauseMs <= PAUSES_PER_GRACE * graceMs) {
      const wasMarkedDown = known.lastPauseMs <= this.#graceMs / 2 && pauseMs > this.allowedMs(node, nowMs);
      if (!wasMarkedDown) known.lonePauses.add(pauseMs - this.#lateMs(node, nowMs), nowMs);
      known.pauses.add(pauseMs, nowMs);
    }
    this.#late.record(node, pauseMs, this.#nodes.size, nowMs);
    known.lateTotalMs = this.#late.totalMs(nowMs);
    known.lastMs = nowMs;
    known.lastPauseMs = isFirst ? 0 : pauseMs;
    known.isKnownAlive = true;
    return isFirst;
  }

  /** Whether most other nodes have recently stayed within the configured grace period, despite brief stalls. */
  #areOthersOnTime(late: NodeRecord, nowMs: number): boolean {
    const others = [...this.#nodes.values()].filter((node) => node !== late && node.isKnownAlive);
    const onTime = others.filter(
      ({ lastMs, pauses }) => Math.max(nowMs - lastMs, pauses.longestMs(nowMs)) <= this.#graceMs,
    );
    return onTime.length > others.length / 2;
  }

  /** Records that this process is in contact with the API server. Called whenever a Lease changes or the API server responds. */
  recordContact(nowMs: number): void {
    const gapMs = nowMs - this.#lastContactMs;
    this.#lastContactMs = nowMs;
    if (gapMs <= this.contactGapMs) return;
    for (const node of this.#nodes.values()) node.lastMs += gapMs; // NL-2
    this.#late.skip(gapMs);
  }

  /** Records the latency of an API request. If the API server is slow for this process, it is also slow to renew node leases. */
  recordRequestMs(tookMs: number, nowMs: number): void {
    this.#own.add(tookMs, nowMs);
  }

  forget(node: string): void {
    this.#nodes.delete(node);
  }

  /** The longest tolerated time without API server contact. A longer gap is treated as an outage of this process (NL-2). */
  get contactGapMs(): number {
    return this.#graceMs / 2;
  }

  /** Returns the time since the last lease update or API server response. */
  msSinceContact(nowMs: number): number {
    return nowMs - this.#lastContactMs;
  }

  isKnownAlive(node: string): boolean {
    return this.#nodes.get(node)?.isKnownAlive === true;
  }

  /** Whether fresh data about the node is needed: before its first heartbeat, and in the second half of its grace period. */
  isSuspect(node: string, nowMs: number): boolean {
    return this.#nodes.get(node)?.isKnownAlive !== true || this.msLeft(node, nowMs) <= this.contactGapMs;
  }

  /** Returns the milliseconds until the node's grace period expires, or 0 or less if it has already expired (NL-1). */
  msLeft(node: string, nowMs: number): number {
    const known = this.#nodes.get(node);
    if (known === undefined) return this.#startupGraceMs;
    return known.lastMs + (known.isKnownAlive ? this.allowedMs(node, nowMs) : this.#startupGraceMs) - nowMs;
  }

  /** Returns the node's grace period: the configured value, or a longer one if heartbeats arrive slowly (NL-4). */
  graceMs(node: string, nowMs: number): number {
    const ownPauseMs = this.#nodes.get(node)?.pauses.longestMs(nowMs) ?? 0;
    const pauseMs = Math.max(ownPauseMs, this.#commonPauseMs(nowMs));
    return Math.max(this.#graceMs, Math.min(PAUSES_PER_GRACE * pauseMs, GRACE_MAX_MS));
  }

  /** Returns for how long the node may be silent: its grace period, or less if most nodes are punctual (NL-6). */
  allowedMs(node: string, nowMs: number): number {
    const lonePauseMs = this.#nodes.get(node)?.lonePauses.longestMs(nowMs) ?? 0;
    const loneMs = Math.max(LONE_SILENCE_FACTOR * this.#graceMs, LONE_PAUSES_PER_GRACE * lonePauseMs);
    return Math.min(this.graceMs(node, nowMs), loneMs + this.#lateMs(node, nowMs));
  }

  /** Returns for how long most nodes have been late since the node's last heartbeat. */
  #lateMs(node: string, nowMs: number): number {
    const known = this.#nodes.get(node);
    return known === undefined ? this.#late.currentMs(nowMs) : this.#late.totalMs(nowMs) - known.lateTotalMs;
  }

  /** Returns for how long most nodes may be silent, and the nodes that may be silent for longer, unless it is as configured. */
  longerGracePeriods(nowMs: number): LongerGracePeriod[] {
    const entry = (node: string | undefined, reason: string): LongerGracePeriod => ({
      node,
      graceMs: Math.round(this.allowedMs(node ?? '', nowMs) / 100) * 100,
      configuredMs: this.#graceMs,
      reason: this.#lateMs(node ?? '', nowMs) > 0 ? MOST_ARE_LATE : reason,
    });
    const isFromRequests = this.#commonPauseMs(nowMs) > this.#pace.pauseMs;
    const common = entry(undefined, isFromRequests ? 'API requests have been slow' : MOST_ARE_LATE);

    const own = [...this.#nodes.keys()]
      .filter((node) => this.isKnownAlive(node) && this.msLeft(node, nowMs) > 0)
      .map((node) => entry(node, 'its heartbeats have been late'))
      .filter(({ graceMs }) => graceMs > common.graceMs)
      .toSorted((a, b) => b.graceMs - a.graceMs);
    return [common, ...own.slice(0, LISTED_NODES_MAX)].filter(({ graceMs }) => graceMs > this.#graceMs + 50);
  }

  /** Whether the last heartbeat is recent enough to be sure that the node is alive. */
  isHeartbeatOnTime(node: string, nowMs: number): boolean {
    const known = this.#nodes.get(node);
    if (known === undefined) return false;
    const pauseMs = Math.max(known.pauses.longestMs(nowMs), this.#commonPauseMs(nowMs));
    const aliveForMs = Math.min(
      PAUSES_WHILE_ALIVE * pauseMs || Number.POSITIVE_INFINITY,
      this.graceMs(node, nowMs) / 2,
    );
    return nowMs - known.lastMs <= aliveForMs;
  }

  /**
   * Returns the time since the last outage that affected all nodes. The caller uses it to give each node a full grace period after an
   * outage, because nodes do not all recover at once.
   */
  msSinceOutage(nowMs: number): number {
    return nowMs - this.#outageEndMs;
  }

  /**
   * Returns the median, across nodes, of the longest recent gap between heartbeats. Using the median prevents one unreliable node from
   * extending every grace period.
   */
  #commonPauseMs(nowMs: number): number {
    if (nowMs - this.#pace.atMs > PACE_AGE_MAX_MS) {
      const pauses = [...this.#nodes.values()]
        .filter(({ isKnownAlive }) => isKnownAlive)
        .map((node) => node.pauses.longestMs(nowMs))
        .toSorted((a, b) => a - b);
      this.#pace = { atMs: nowMs, pauseMs: pauses[Math.floor((pauses.length - 1) / 2)] ?? 0 };
    }
    return Math.max(this.#pace.pauseMs, REQUESTS_PER_PAUSE * this.#own.longestMs(nowMs));
  }
}

/**
 * Tracks the highest request latency that has occurred at least twice, because one slow response does not show that the machine is slow. As
 * an exception, the latest request counts even if its latency has not occurred again, but only for `newestCountsMs`.
 */
class RepeatedWaits {
  readonly #newestCountsMs: number;
  readonly #earlier = new RecentMaximum();
  readonly #repeated = new RecentMaximum();
  #newest = { tookMs: 0, endMs: Number.NEGATIVE_INFINITY };

  constructor(newestCountsMs: number) {
    this.#newestCountsMs = newestCountsMs;
  }

  add(tookMs: number, nowMs: number): void {
    // Count requests that overlap in time as one sample, because a single stall delays all of them.
    if (nowMs - tookMs < this.#newest.endMs) {
      this.#newest = { tookMs: Math.max(tookMs, this.#newest.tookMs), endMs: nowMs };
      return;
    }
    this.#repeated.add(Math.min(this.#newest.tookMs, this.#earlier.longestMs(nowMs)), nowMs);
    this.#earlier.add(this.#newest.tookMs, nowMs);
    this.#newest = { tookMs, endMs: nowMs };
  }

  longestMs(nowMs: number): number {
    const { tookMs, endMs } = this.#newest;
    const isNew = nowMs - endMs <= this.#newestCountsMs;
    const again = Math.min(tookMs, this.#earlier.longestMs(nowMs));
    return Math.max(this.#repeated.longestMs(nowMs), isNew ? tookMs : again);
  }
}

/** The maximum of recent values, in constant space. */
class RecentMaximum {
  #sinceMs = 0;
  #currentMs = 0;
  #previousMs = 0;

  add(ms: number, nowMs: number): void {
    this.#turn(nowMs);
    this.#currentMs = Math.max(this.#currentMs, ms);
  }

  longestMs(nowMs: number): number {
    this.#turn(nowMs);
    return Math.max(this.#currentMs, this.#previousMs);
  }

  #turn(nowMs: number): void {
    const ageMs = nowMs - this.#sinceMs;
    if (ageMs < PACE_WINDOW_MS) return;
    this.#previousMs = ageMs < 2 * PACE_WINDOW_MS ? this.#currentMs : 0;
    this.#currentMs = 0;
    this.#sinceMs = nowMs;
  }
}
