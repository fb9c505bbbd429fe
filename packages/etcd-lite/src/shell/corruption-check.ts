import type { Clock, Logger, Timer } from '@kubelab/component-base';
import type { Init } from '@kubelab/rpc';
import { AlarmAction, AlarmType, type HashKVResponse } from '@kubelab/rpc/etcd';
import type { KeyValueHash } from '../core/mvcc/hash-kv.ts';
import type { EtcdFlags } from '../flags/check.ts';
import type { PeerServiceOptions } from '../transport/peer-types.ts';
import type { Member } from './member.ts';
import { requestTimeoutMs } from './limits.ts';

/**
 * The hash of a member's history up to a requested revision. `revision` is the member's latest revision at
 * the time of hashing.
 */
export type MemberHash = Pick<KeyValueHash, 'hash' | 'compactRevision'> & { readonly revision: number };

export interface CorruptionCheckOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly isLeader: () => boolean;
  /** Returns this member's hash at `revision`, or at its latest revision if `revision` is 0. */
  readonly own: (revision: number) => Promise<MemberHash>;
  /** Raft ids of the other members. */
  readonly others: () => readonly string[];
  /**
   * Requests another member's hash. Rejects if that member is behind, has compacted the revision, or is
   * unreachable.
   */
  readonly ask: (raftId: string, revision: number) => Promise<MemberHash>;
  /** Resolves when this member's state contains all writes that were acknowledged before the call. */
  readonly linearize: () => Promise<void>;
  /** Raises etcd's CORRUPT alarm, after which no requests are served until an administrator intervenes. */
  readonly alarm: () => Promise<unknown>;
}

/**
 * Starts the corruption checks that the flags enable, and returns a function that stops them. Throws if the
 * initial check fails.
 */
export async function startCorruptionCheck(
  member: Member,
  hashKv: PeerServiceOptions['hashKv'],
  flags: EtcdFlags,
): Promise<() => void> {
  const { clock, log, electionMs } = member.options;
  const check = new CorruptionCheck({
    clock,
    log,
    isLeader: () => member.leadership.isLeader,
    own: async (revision) => memberHash(await hashKv({ revision })),
    others: () => [...member.clusterView.others().keys()],
    ask: async (raftId, revision) => {
      const timeoutMs = requestTimeoutMs(electionMs);
      return memberHash(await member.askPeer<HashKVResponse>(raftId, 'HashKV', { revision }, timeoutMs));
    },
    linearize: () => member.linearize(),
    // As in etcd, the alarm's `memberID` is 0, because the check cannot determine which member is corrupt.
    alarm: () =>
      member.propose({ alarm: { action: AlarmAction.ACTIVATE, memberID: 0, alarm: AlarmType.CORRUPT } }),
  });
  if (flags['experimental-initial-corrupt-check']) await check.initial();
  const intervals = [
    flags['experimental-corrupt-check-time'],
    flags['experimental-compact-hash-check-enabled'] ? flags['experimental-compact-hash-check-time'] : 0,
  ].filter((ms) => ms > 0);
  if (intervals.length > 0) check.every(Math.min(...intervals));
  return () => check.stop();
}

function memberHash({ header, hash, compactRevision }: Init<HashKVResponse>): MemberHash {
  return { hash: hash ?? 0, compactRevision: compactRevision ?? 0, revision: header?.revision ?? 0 };
}

/**
 * Checks whether all members have the same history, as etcd's corruption checker does: members with the same
 * compacted revision must have the same `HashKV`, and no member may be ahead of the leader.
 */
export class CorruptionCheck {
  readonly #options: CorruptionCheckOptions;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: CorruptionCheckOptions) {
    this.#options = options;
  }

  /** Repeats the check while this member is the leader. */
  every(intervalMs: number): void {
    const { clock, log, isLeader } = this.#options;
    this.#timer = clock.setTimer(intervalMs, () => {
      void (isLeader() ? this.ofLeader() : Promise.resolve())
        .catch((err: unknown) => log.warn('corruption check: the members could not be compared', { err }))
        .finally(() => {
          if (!this.#isStopped) this.every(intervalMs);
        });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Runs before the member serves. Throws if another member has a different history. */
  async initial(): Promise<void> {
    const { own, log } = this.#options;
    const mine = await own(0);
    for (const [peer, theirs] of await this.#ask(mine.revision)) {
      if (theirs.compactRevision !== mine.compactRevision || theirs.hash === mine.hash) continue;
      log.error('found different hash values from remote peer', { peer, mine, theirs });
      throw new Error(`data differs from that of member ${peer} at revision ${mine.revision}`);
    }
    log.info('initial corruption checking passed', { rev: mine.revision });
  }

  /**
   * Runs on the leader. Compares its hash with that of every reachable member, and raises the CORRUPT alarm
   * on a mismatch.
   */
  async ofLeader(): Promise<void> {
    const { own, linearize, alarm, log } = this.#options;
    const before = await own(0);
    const others = await this.#ask(before.revision);
    // After this call, this member has applied at least the revisions that the other members reported.
    await linearize();
    const after = await own(0);
    const wrong = [...others].find(
      ([, { revision, compactRevision, hash }]) =>
        revision > after.revision ||
        compactRevision > after.compactRevision ||
        (compactRevision === before.compactRevision && hash !== before.hash),
    );
    if (wrong === undefined) {
      log.info('corruption check passed: members hold the same history', {
        rev: before.revision,
        compared: others.size,
      });
      return;
    }
    const [peer, theirs] = wrong;
    log.error('corruption check failed: members hold different histories', { peer, mine: before, theirs });
    await alarm();
  }

  async #ask(revision: number): Promise<Map<string, MemberHash>> {
    const { others, ask, log } = this.#options;
    const found = new Map<string, MemberHash>();
    await Promise.all(
      others().map(async (peer) => {
        try {
          found.set(peer, await ask(peer, revision));
        } catch (err) {
          log.warn('failed to get the data hash from a member', { peer, rev: revision, err });
        }
      }),
    );
    return found;
  }
}
