import type { Clock, Logger } from '@kubelab/component-base';
import type { Raft, Status } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';
import type { PeerTransport } from '../../transport/peers.ts';
import type { Leadership } from './leadership.ts';

export interface HandoverOptions {
  readonly raft: Pick<Raft, 'id' | 'status' | 'transferLeadership'>;
  readonly leadership: Pick<Leadership, 'leader' | 'isLeader'>;
  readonly peers: () => Pick<PeerTransport, 'activeSinceMs'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly electionMs: number;
  readonly wake: () => void;
  /**
   * Called when the leadership transfer ends. Raft rejects proposals during a transfer, so the waiting
   * requests are proposed afterwards.
   */
  readonly onOver: () => void;
}

/**
 * Transfers leadership while the current leader is still running, so that the other members need not wait for
 * an election timeout.
 */
export class Handover {
  readonly #options: HandoverOptions;

  constructor(options: HandoverOptions) {
    this.#options = options;
  }

  /** Resolves when `raftId` has become the leader. */
  async transfer(raftId: string): Promise<void> {
    const { raft, leadership, clock, electionMs, wake, onOver } = this.#options;
    raft.transferLeadership(raftId);
    wake();
    const untilMs = clock.monotonic() + 2 * electionMs;
    try {
      while (leadership.leader !== raftId) {
        if (clock.monotonic() > untilMs) throw new EtcdError('timeoutLeaderFail');
        await clock.sleep(5);
      }
    } finally {
      onOver();
    }
  }

  /**
   * Transfers leadership to another member before this one stops. Resolves even if no member can take over.
   */
  async toTransferee(): Promise<void> {
    const { raft, leadership, peers, log } = this.#options;
    if (!leadership.isLeader) return;
    const transferee = transfereeOf(raft.status(), (id) => peers().activeSinceMs(id));
    if (transferee === undefined) return;
    log.info('transferring leadership', { to: transferee });
    try {
      await this.transfer(transferee);
    } catch (err) {
      log.warn('leadership transfer failed', { err });
    }
  }
}

/**
 * Picks the next leader: the up-to-date voter that has been connected the longest (etcd's
 * `longestConnected`), because a newly started process is slow. Returns undefined if there is no candidate.
 */
export function transfereeOf(
  { id: self, conf, progress }: Pick<Status, 'id' | 'conf' | 'progress'>,
  activeSinceMs: (id: string) => number | undefined,
): string | undefined {
  const keepsUp = (id: string): number => Number(progress[id]?.state === 'replicate');
  const sinceMs = (id: string): number => activeSinceMs(id) ?? Infinity;
  const match = (id: string): number => progress[id]?.match ?? 0;
  const order = (a: string, b: string): number =>
    keepsUp(b) - keepsUp(a) || Math.sign(sinceMs(a) - sinceMs(b)) || match(b) - match(a);
  return conf.voters.filter((id) => id !== self && progress[id]?.isRecentlyActive === true).sort(order)[0];
}
