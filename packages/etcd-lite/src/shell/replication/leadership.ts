import type { Clock, Logger, Random, Timer } from '@kubelab/component-base';
import type { SoftState } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';

export interface LeadershipOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly electionMs: number;
  readonly term: () => number;
  readonly forgetLeader: () => void;
  readonly campaign: () => void;
}

const CAMPAIGN_ATTEMPTS_MAX = 5;

/** Tracks the current leader, and starts an election early when the leader is gone. */
export class Leadership {
  readonly #options: LeadershipOptions;
  #leader: string | undefined;
  #isLeader = false;
  #term = 0;
  /** The number of leader changes that this member has seen. */
  changes = 0;
  #lostTimer: Timer | undefined;
  #lost = new AbortController();

  constructor(options: LeadershipOptions) {
    this.#options = options;
  }

  get leader(): string | undefined {
    return this.#leader;
  }
  get isLeader(): boolean {
    return this.#isLeader;
  }
  get term(): number {
    return this.#term;
  }
  /**
   * Aborted when there has been no leader for three election timeouts. A new signal is created when there is
   * a leader again.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  changed({ role, leader }: SoftState): void {
    const { clock, electionMs, log } = this.#options;
    this.#term = this.#options.term();
    if (leader !== undefined && leader !== this.#leader) this.changes++;
    this.#leader = leader;
    this.#isLeader = role === 'leader';
    log.info('role or leader changed', { role, leader, term: this.#term });
    if (leader === undefined) {
      this.#lostTimer ??= clock.setTimer(3 * electionMs, () => this.#lost.abort(new EtcdError('noLeader')));
      return;
    }
    this.#lostTimer?.cancel();
    this.#lostTimer = undefined;
    if (this.#lost.signal.aborted) this.#lost = new AbortController();
  }

  /**
   * Called when the connection to another member has closed. If that member was the leader, this member
   * forgets it and requests (pre-)votes without waiting for missed heartbeats. The other members only grant
   * their votes if they have lost the leader too.
   */
  peerDisconnected(raftId: string): void {
    if (raftId !== this.#leader || this.#isLeader) return;
    this.#options.log.info('lost the connection to the leader', { leader: raftId });
    this.#options.forgetLeader();
    this.#campaignSoon(0);
  }

  /**
   * Starts an election soon after startup, without waiting for an election timeout. This helps when all
   * members start together and there is no leader yet.
   *
   * If a leader already exists, the voters reject the vote request, and the leader's next heartbeat reaches
   * this member as usual. In a single-member cluster, the election starts immediately.
   */
  findLeader(isAlone = false): void {
    if (isAlone) this.#options.campaign();
    this.#campaignSoon(0);
  }

  stop(): void {
    this.#lostTimer?.cancel();
  }

  /**
   * Campaigns after a random fraction of the election timeout, so that two surviving members rarely request
   * votes at the same time.
   */
  #campaignSoon(attempt: number): void {
    const { clock, random, electionMs, campaign } = this.#options;
    const delayMs = 5 + random.int(Math.max(1, Math.floor((electionMs / 10) * (attempt + 1))));
    clock.setTimer(delayMs, () => {
      if (this.#leader !== undefined || attempt === CAMPAIGN_ATTEMPTS_MAX) return;
      campaign();
      this.#campaignSoon(attempt + 1);
    });
  }
}
