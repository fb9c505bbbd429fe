/**
 * Tracks this member's write requests from proposal to response. Raft does not report what became of a
 * proposal, so `propose` gives each request an id, and `applied` answers it when an entry with that id comes
 * back from the log.
 *
 * A proposal is valid only in the term in which it was made (SM-3). Once an entry of a later term has been
 * applied, a pending proposal can no longer take effect, so its request is proposed again. Clients therefore
 * see a leader failure as a delay, not as an error. That is kubelab's own: etcd lets such a request time out.
 *
 * In etcd: `processInternalRaftRequestOnce` in server/etcdserver/v3_server.go.
 */
import { ChurnMap, type Clock, type Timer } from '@kubelab/component-base';
import type { Init } from '@kubelab/rpc';
import type { ProposalOutcome } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';
import { keepBytes } from '../../core/keep-bytes.ts';
import type { Applied } from '../../core/state-machine.ts';
import { type InternalRequest, internalRequestCodec, type RequestBody } from '../../wire.ts';

export interface ProposalsOptions {
  readonly self: string;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly requestBytesMax: number;
  /** The first request id. It must differ from all ids that this member used before its last restart. */
  readonly firstId: number;
  /** This member's current term. */
  readonly term: () => number;
  readonly propose: (data: Uint8Array) => ProposalOutcome;
}

interface Waiter {
  readonly id: number;
  readonly body: RequestBody;
  readonly deadlineMs: number;
  readonly isForThisTerm: boolean;
  /** The term in which the request was proposed; undefined if it has not been proposed yet. */
  term: number | undefined;
  resolve(response: Init<object>): void;
  reject(error: unknown): void;
}

/**
 * The maximum number of pending requests. Further requests are rejected with etcd's "too many requests"
 * error.
 */
const WAITERS_MAX = 5000;

export class Proposals {
  readonly #options: ProposalsOptions;
  readonly #waiters = new ChurnMap<number, Waiter>();
  #nextId: number;
  #timer: Timer | undefined;
  /** Number of requests that timed out. */
  failedCount = 0;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#nextId = options.firstId;
  }

  /** Number of requests in progress. */
  get pendingCount(): number {
    return this.#waiters.size;
  }

  /**
   * Proposes a request, and resolves with the response once this member has applied it. Rejects if the
   * request fails or times out. After a timeout, the outcome is unknown.
   *
   * Set `isForThisTerm` for a request that may be invalid under another leader. If the term changes, such a
   * request is rejected instead of being proposed again (LEASE-2).
   */
  propose(body: RequestBody, isForThisTerm = false): Promise<Init<object>> {
    return new Promise((resolve, reject) => {
      if (this.#waiters.size >= WAITERS_MAX) throw new EtcdError('tooManyRequests');
      const deadlineMs = this.#options.clock.monotonic() + this.#options.timeoutMs;
      const id = this.#nextId++;
      const waiter: Waiter = { id, body, deadlineMs, isForThisTerm, term: undefined, resolve, reject };
      this.#waiters.set(waiter.id, waiter);
      this.#startTimer();
      this.#tryPropose(waiter);
    });
  }

  applied(request: InternalRequest, applied: Applied): void {
    if (request.proposer !== this.#options.self) return;
    const waiter = this.#waiters.get(request.id);
    if (waiter === undefined) return;
    this.#waiters.delete(request.id);
    if (applied.error !== undefined) waiter.reject(applied.error);
    else waiter.resolve(applied.response ?? {});
  }

  /** Called when a leader becomes known. Proposes the requests that were waiting for a leader. */
  leaderKnown(): void {
    for (const waiter of this.#waiters.values()) if (waiter.term === undefined) this.#proposeAgain(waiter);
  }

  /**
   * Called when the first entry of `term` has been applied. Proposals from earlier terms can no longer be
   * applied after that.
   */
  termApplied(term: number): void {
    for (const waiter of this.#waiters.values()) {
      if (waiter.term === undefined || waiter.term >= term) continue;
      waiter.term = undefined;
      this.#proposeAgain(waiter);
    }
  }

  /**
   * Called when a snapshot has replaced the state. The snapshot may or may not include the requests that were
   * already proposed, so they are rejected: proposing them again could apply them twice (SM-3).
   */
  restored(): void {
    for (const waiter of this.#waiters.values()) {
      if (waiter.term === undefined) continue;
      this.#waiters.delete(waiter.id);
      waiter.reject(new EtcdError('timeoutLeaderFail'));
    }
  }

  stop(): void {
    this.#timer?.cancel();
    for (const waiter of this.#waiters.values()) waiter.reject(new EtcdError('stopped'));
    this.#waiters.clear();
  }

  #tryPropose(waiter: Waiter): void {
    const { self, requestBytesMax } = this.#options;
    const term = this.#options.term();
    // Copy the data with `keepBytes`, because Raft keeps it in memory for up to two checkpoint intervals.
    const data = keepBytes(
      internalRequestCodec.encode({ ...waiter.body, proposer: self, id: waiter.id, term }),
    );
    if (data.length > requestBytesMax) return this.#refuse(waiter, 'requestTooLarge');
    const outcome = this.#options.propose(data);
    if (outcome === 'accepted' || outcome === 'forwarded') waiter.term = term;
    else if (outcome === 'too-large') this.#refuse(waiter, 'requestTooLarge');
    else if (outcome === 'too-many-uncommitted') this.#refuse(waiter, 'tooManyRequests');
    // If there is no leader, the request stays pending until a leader is elected.
  }

  #proposeAgain(waiter: Waiter): void {
    if (waiter.isForThisTerm) this.#refuse(waiter, 'leaderChanged');
    else this.#tryPropose(waiter);
  }

  #refuse(waiter: Waiter, reason: 'requestTooLarge' | 'tooManyRequests' | 'leaderChanged'): void {
    this.#waiters.delete(waiter.id);
    waiter.reject(new EtcdError(reason));
  }

  #startTimer(): void {
    if (this.#timer !== undefined) return;
    const [oldest] = this.#waiters.values();
    if (oldest === undefined) return;
    const { clock } = this.#options;
    this.#timer = clock.setTimer(Math.max(0, oldest.deadlineMs - clock.monotonic()), () => {
      this.#timer = undefined;
      const nowMs = clock.monotonic();
      for (const waiter of this.#waiters.values()) {
        if (waiter.deadlineMs > nowMs) break;
        this.#waiters.delete(waiter.id);
        this.failedCount++;
        waiter.reject(new EtcdError(waiter.term === undefined ? 'timeoutLeaderFail' : 'timeout'));
      }
      this.#startTimer();
    });
  }
}
