import { assert } from '@kubelab/component-base';
import type { ConfChangeStep } from 'raft-consensus';
import { EtcdError } from '../errors.ts';

/** The replicated information about one etcd member. Every member holds an identical copy. */
export interface MemberRecord {
  /** The member ID in hexadecimal, as etcdctl prints it. */
  readonly raftId: string;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /** A learner that the leader promotes automatically as soon as it is in sync. */
  readonly autoPromote: boolean;
  /**
   * A random ID that the member chose when it started without data. If the same `raftId` appears with a
   * different incarnation, the member has lost its data, including its votes and acknowledged entries. Empty
   * if unknown.
   */
  readonly incarnation: string;
}

/** A member that has not started yet. */
export type NewMember = Pick<MemberRecord, 'raftId' | 'peerUrls' | 'isLearner' | 'autoPromote'>;

/**
 * A change to the Raft configuration. `replace` gives a member that lost its data a new ID and restarts it as
 * a learner.
 */
export type MemberChange =
  | { readonly kind: 'add'; readonly member: NewMember; readonly learnersMax: number }
  | { readonly kind: 'promote'; readonly raftId: string }
  | { readonly kind: 'remove'; readonly raftId: string }
  | {
      readonly kind: 'replace';
      readonly raftId: string;
      readonly member: NewMember;
      readonly learnersMax: number;
    };

/**
 * The members of the cluster: replicated state, changed by log entries only.
 * Invariants
 *   CONF-1  the id of a removed member is never reused
 *   CONF-2  two members never have a peer URL in common
 *   CONF-8  only the first incarnation of each id participates (`MemberRecord.incarnation`)
 */
export class ReplicatedMembers {
  readonly #members = new Map<string, MemberRecord>();
  readonly #removed = new Set<string>();

  constructor(members: Iterable<MemberRecord> = [], removed: Iterable<string> = []) {
    for (const member of members) this.#members.set(member.raftId, plainRecord(member));
    for (const raftId of removed) this.#removed.add(raftId);
  }

  get(raftId: string): MemberRecord | undefined {
    return this.#members.get(raftId);
  }

  /** Returns all members sorted by ID, as in etcd's member list. */
  all(): MemberRecord[] {
    return [...this.#members.values()].sort((a, b) => memberIdOf(a.raftId) - memberIdOf(b.raftId));
  }

  voters(): MemberRecord[] {
    return this.all().filter(({ isLearner }) => !isLearner);
  }

  isRemoved(raftId: string): boolean {
    return this.#removed.has(raftId);
  }

  get removed(): readonly string[] {
    return [...this.#removed];
  }

  /** Returns the member that has any of these peer URLs. */
  at(peerUrls: readonly string[]): MemberRecord | undefined {
    return this.all().find((member) => member.peerUrls.some((url) => peerUrls.includes(url)));
  }

  /** Stores the attributes that a member publishes at startup. Ignores ids that are not in the cluster. */
  publish(raftId: string, name: string, clientUrls: readonly string[], incarnation: string): void {
    const member = this.#members.get(raftId);
    if (member === undefined || isAnotherIncarnation(member.incarnation, incarnation)) return;
    this.#members.set(raftId, {
      ...member,
      name,
      clientUrls,
      incarnation: incarnation || member.incarnation,
    });
  }

  /** Updates a member's peer URLs. Throws etcd's error if the change is not allowed. */
  update(raftId: string, peerUrls: readonly string[]): void {
    const member = this.#existing(raftId);
    this.#requireFree(peerUrls, raftId);
    this.#members.set(raftId, { ...member, peerUrls });
  }

  /**
   * Throws etcd's error if the change is not allowed. The checks run in the same order as in etcd's
   * `RaftCluster.ValidateConfigurationChange`. All members check against the same state, so they reach the
   * same result.
   */
  check(change: MemberChange): void {
    switch (change.kind) {
      case 'add':
        this.#checkNew(change.member, change.learnersMax, undefined);
        return;
      case 'promote':
        if (!this.#existing(change.raftId).isLearner) throw new EtcdError('memberNotLearner');
        return;
      case 'remove':
        this.#existing(change.raftId);
        return;
      case 'replace':
        this.#existing(change.raftId);
        this.#checkNew(change.member, change.learnersMax, change.raftId);
        return;
    }
  }

  /** Applies a membership change. The caller must call `check` first. */
  apply(change: MemberChange): void {
    if (change.kind === 'remove' || change.kind === 'replace') {
      this.#members.delete(change.raftId);
      this.#removed.add(change.raftId);
    }
    if (change.kind === 'add' || change.kind === 'replace') {
      const { raftId, peerUrls } = change.member;
      assert(!this.#removed.has(raftId), 'CONF-1', `${raftId} was removed`);
      assert(this.at(peerUrls) === undefined, 'CONF-2', `${peerUrls.join()} twice`);
      this.#members.set(raftId, { ...change.member, name: '', clientUrls: [], incarnation: '' });
    }
    if (change.kind === 'promote') {
      const member = this.#existing(change.raftId);
      this.#members.set(change.raftId, { ...member, isLearner: false, autoPromote: false });
    }
  }

  #existing(raftId: string): MemberRecord {
    const member = this.#members.get(raftId);
    if (member === undefined) throw new EtcdError('memberNotFound');
    return member;
  }

  #checkNew(member: NewMember, learnersMax: number, replaced: string | undefined): void {
    if (this.#removed.has(member.raftId)) throw new EtcdError('memberNotFound');
    if (this.#members.has(member.raftId)) throw new EtcdError('memberExists');
    this.#requireFree(member.peerUrls, replaced);
    const others = this.all().filter(({ raftId }) => raftId !== replaced);
    const learnerCount = others.filter(({ isLearner }) => isLearner).length;
    if (member.isLearner && learnerCount >= learnersMax) throw new EtcdError('tooManyLearners');
  }

  #requireFree(peerUrls: readonly string[], self: string | undefined): void {
    for (const { raftId, peerUrls: taken } of this.#members.values()) {
      if (raftId !== self && taken.some((url) => peerUrls.includes(url)))
        throw new EtcdError('peerUrlExists');
    }
  }
}

/**
 * CONF-8: reports whether both incarnation IDs are set and differ. A different ID means that the member has
 * lost its data.
 */
export function isAnotherIncarnation(known: string, claimed: string): boolean {
  return known !== '' && claimed !== '' && known !== claimed;
}

/**
 * Copies each field, because a decoded message keeps default values on its prototype, where a spread would
 * miss them.
 */
export function plainRecord(member: MemberRecord): MemberRecord {
  const { raftId, name, peerUrls, clientUrls, isLearner, autoPromote, incarnation } = member;
  return { raftId, name, peerUrls, clientUrls, isLearner, autoPromote, incarnation };
}

/** Converts a hexadecimal Raft ID to the numeric member ID used in etcd's API. */
export function memberIdOf(raftId: string): number {
  return Number.parseInt(raftId, 16);
}

export function raftIdOf(memberId: number | bigint): string {
  return memberId.toString(16);
}

/**
 * Converts the change to Raft's configuration steps. The number of voters changes by at most one, so that
 * quorums overlap.
 */
export function stepsOf(change: MemberChange): ConfChangeStep[] {
  switch (change.kind) {
    case 'add':
      return [addStep(change.member)];
    case 'promote':
      return [{ type: 'add-voter', node: change.raftId }];
    case 'remove':
      return [{ type: 'remove', node: change.raftId }];
    case 'replace':
      return [{ type: 'remove', node: change.raftId }, addStep(change.member)];
  }
}

function addStep({ raftId, isLearner }: NewMember): ConfChangeStep {
  return { type: isLearner ? 'add-learner' : 'add-voter', node: raftId };
}
