import { assert, type Clock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { RpcError, StatusCode } from '@kubelab/rpc';
import type { Entry, Raft } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';
import { confChangeOf, proposedChange } from '../../core/members/member-change-codec.ts';
import { checkAdd, checkInSync, checkPromote, checkRemove } from '../../core/members/member-checks.ts';
import type { MemberChange, MemberRecord } from '../../core/members/replicated-members.ts';
import type { PeerTransport } from '../../transport/peers.ts';
import type { Leadership } from '../replication/leadership.ts';
import type { ClusterView } from './cluster-view.ts';

export interface MemberChangesOptions {
  readonly clusterView: ClusterView;
  readonly leadership: Pick<Leadership, 'leader' | 'isLeader'>;
  readonly raft: Pick<Raft, 'proposeConfChange' | 'applyConfChange' | 'status'>;
  readonly peers: () => Pick<PeerTransport, 'ask' | 'activeSinceMs'>;
  readonly wake: () => void;
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly timeoutMs: number;
  /** etcd's `--strict-reconfig-check`. */
  readonly isStrict: boolean;
  /**
   * Called before the leader is removed. Resolves when another member has become the leader, or when none can
   * take over.
   */
  readonly handOver: () => Promise<void>;
}

/** The members after a change, and the index of its log entry. */
export interface Changed {
  readonly members: readonly MemberRecord[];
  readonly index: number;
}

const SEEN_TIMEOUT_MS = 1000;

/**
 * Membership changes. Any member accepts them, the leader validates them one at a time, and all members apply
 * them in the order of the log.
 * Invariants
 *   CONF-3  one change at a time, affecting at most one voter, so the old and new quorums overlap
 */
export class MemberChanges {
  readonly #options: MemberChangesOptions;
  readonly #waiters = new Map<number, PromiseWithResolvers<void>>();
  #nextId: number;
  #last: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
    this.#nextId = options.clock.now() * 1024;
  }

  /**
   * Resolves to the members after the change, once the leader has applied it. Rejects with etcd's error if
   * the change is not allowed.
   */
  async change(change: MemberChange): Promise<readonly MemberRecord[]> {
    const { clock, heartbeatMs, timeoutMs, leadership, clusterView } = this.#options;
    const untilMs = clock.monotonic() + timeoutMs;
    // As in etcd, this member checks the change first and does not forward one that is known to fail.
    if (change.kind !== 'promote') this.#check(change);
    for (;;) {
      if (this.#isStopped) throw new EtcdError('stopped');
      if (leadership.isLeader) {
        if (change.kind === 'remove' && change.raftId === clusterView.raftId) await this.#options.handOver();
        if (leadership.isLeader) return this.#inTurn(() => this.#lead(change, untilMs));
      }
      const answer = await this.#askLeader(change, untilMs);
      if (answer !== undefined) return answer;
      if (clock.monotonic() > untilMs) throw new EtcdError('timeout');
      await clock.sleep(heartbeatMs);
    }
  }

  /** Called for each committed `conf-change` entry. All members agree on whether it is valid. */
  applied(entry: Entry): void {
    const { raft, clusterView } = this.#options;
    const proposed = proposedChange(entry);
    if (proposed === undefined) {
      raft.applyConfChange(entry);
      return;
    }
    const waiter = proposed.proposer === clusterView.raftId ? this.#waiters.get(proposed.id) : undefined;
    // Only this member's own proposals are matched to a waiter, because another member may use the same ID
    // for a different change.
    if (waiter !== undefined) this.#waiters.delete(proposed.id);
    try {
      clusterView.members.check(proposed.change);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      waiter?.reject(error);
      return;
    }
    const { voters, votersOutgoing } = raft.status().conf;
    const conf = raft.applyConfChange(entry);
    const moved = [...voters, ...conf.voters].filter(
      (id) => voters.includes(id) !== conf.voters.includes(id),
    );
    assert(moved.length <= 1 && votersOutgoing.length === 0, 'CONF-3', `voters changed: ${moved.join(' ')}`);
    clusterView.members.apply(proposed.change);
    clusterView.changed();
    waiter?.resolve();
  }

  stop(): void {
    this.#isStopped = true;
    for (const waiter of this.#waiters.values()) waiter.reject(new EtcdError('stopped'));
    this.#waiters.clear();
  }

  /**
   * Forwards the change to the leader. Returns undefined if no leader is reachable, or if that member is no
   * longer the leader.
   */
  async #askLeader(change: MemberChange, untilMs: number): Promise<readonly MemberRecord[] | undefined> {
    const { leadership, clock, peers } = this.#options;
    const { leader, isLeader } = leadership;
    if (leader === undefined || isLeader) return undefined;
    const restMs = Math.max(1, untilMs - clock.monotonic());
    const request = { change: JSON.stringify(change) };
    try {
      const answer = await peers().ask<Changed>(leader, 'ChangeMembers', request, restMs);
      await this.#waitUntilApplied(answer);
      return answer.members;
    } catch (error) {
      const isGone = error instanceof RpcError && error.code === StatusCode.UNAVAILABLE;
      const isRefusal = error instanceof RpcError && /unhealthy|timed out/.test(error.details);
      const isOther = error instanceof RpcError && error.details === new EtcdError('notLeader').details;
      if ((isGone && !isRefusal) || isOther) return undefined;
      throw error;
    }
  }

  /**
   * Waits until this member has applied the change, so that its next request sees the change. A removed
   * member does not wait, because it receives no more entries.
   */
  async #waitUntilApplied({ members, index }: Changed): Promise<void> {
    const { clock, raft, clusterView, heartbeatMs } = this.#options;
    const untilMs = clock.monotonic() + SEEN_TIMEOUT_MS;
    if (!members.some(({ raftId }) => raftId === clusterView.raftId)) return;
    while (raft.status().applied < index && clock.monotonic() < untilMs) {
      await clock.sleep(Math.min(5, heartbeatMs));
    }
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(work, work);
    this.#last = turn.catch(harmless('the caller gets the error'));
    return turn;
  }

  async #lead(change: MemberChange, untilMs: number): Promise<readonly MemberRecord[]> {
    const { clock, heartbeatMs, raft, clusterView, wake } = this.#options;
    this.#check(change);
    clusterView.members.check(change);
    const id = this.#nextId++;
    const conf = confChangeOf({ change, proposer: clusterView.raftId, id });
    const applied = Promise.withResolvers<void>();
    this.#waiters.set(id, applied);
    applied.promise.catch(harmless('the promise is awaited below'));
    const timer = clock.setTimer(Math.max(1, untilMs - clock.monotonic()), () => {
      this.#waiters.get(id)?.reject(new EtcdError('timeout'));
      this.#waiters.delete(id);
    });
    try {
      for (;;) {
        const outcome = raft.proposeConfChange(conf);
        wake();
        if (outcome === 'accepted' || outcome === 'forwarded') break;
        if (outcome === 'conf-change-refused') throw new EtcdError('unhealthy');
        if (this.#isStopped) throw new EtcdError('stopped');
        // Retry until the deadline. Either an earlier leader's last entries are not applied yet, or
        // leadership is being transferred.
        if (clock.monotonic() > untilMs) throw new EtcdError('timeout');
        await clock.sleep(heartbeatMs);
      }
      await applied.promise;
    } finally {
      timer.cancel();
      this.#waiters.delete(id);
    }
    return clusterView.members.all();
  }

  #check(change: MemberChange): void {
    const { clusterView, raft, clock, peers, isStrict } = this.#options;
    const { members, raftId: self } = clusterView;
    if (change.kind === 'promote') {
      const { progress } = raft.status();
      checkInSync(progress[change.raftId]?.match, progress[self]?.match ?? 0);
      if (isStrict) checkPromote(members);
      return;
    }
    if (!isStrict) return;
    const activeSinceMs = (raftId: string): number | undefined => peers().activeSinceMs(raftId);
    const connections = { self, nowMs: clock.monotonic(), activeSinceMs };
    if (change.kind === 'add') checkAdd(members, change.member.isLearner, connections);
    else checkRemove(members, change.raftId, connections);
  }
}
