import type { Clock, Logger, Timer } from '@kubelab/component-base';
import type { Raft } from 'raft-consensus';
import type { MemberRecord } from '../../core/members/replicated-members.ts';
import type { ClusterView } from './cluster-view.ts';
import type { MemberChanges } from './member-changes.ts';

export interface AutoPromotionOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly intervalMs: number;
  readonly clusterView: ClusterView;
  readonly raft: Pick<Raft, 'status'>;
  readonly changes: Pick<MemberChanges, 'change'>;
  /** Promote all learners, not only those that were added with `autoPromote`. */
  readonly isForAll: boolean;
}

/** While this member is the leader, promotes learners that have caught up. */
export class AutoPromotion {
  readonly #options: AutoPromotionOptions;
  #timer: Timer | undefined;
  /** The commit index at the last check. A learner that reaches it by the next check has caught up. */
  #commit = 0;

  constructor(options: AutoPromotionOptions) {
    this.#options = options;
  }

  /** Called when this member has become the leader. */
  lead(): void {
    this.stop();
    this.#commit = this.#options.raft.status().commit;
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #schedule(): void {
    const { clock, intervalMs } = this.#options;
    this.#timer = clock.setTimer(intervalMs, () => void this.#promoteIfReady());
  }

  async #promoteIfReady(): Promise<void> {
    const { clusterView, isForAll, changes, log, raft } = this.#options;
    const timer = this.#timer;
    const wanted = clusterView.members
      .all()
      .filter((each) => each.isLearner && (isForAll || each.autoPromote));
    if (wanted.length > 0) {
      const ready = wanted.find((learner) => this.#hasCaughtUp(learner));
      this.#commit = raft.status().commit;
      if (ready !== undefined) {
        log.info('promoting a learner that has caught up', { member: ready.raftId, name: ready.name });
        await changes
          .change({ kind: 'promote', raftId: ready.raftId })
          .catch((err: unknown) => log.warn('failed to promote a learner', { err }));
      }
    }
    if (this.#timer === timer) this.#schedule();
  }

  #hasCaughtUp({ raftId, name }: MemberRecord): boolean {
    const progress = this.#options.raft.status().progress[raftId];
    return name !== '' && progress?.state === 'replicate' && progress.match >= this.#commit;
  }
}
