import {
  type MemberRecord,
  memberIdOf,
  type ReplicatedMembers,
} from '../../core/members/replicated-members.ts';
import type { PeerUrls } from '../../transport/peers.ts';
import type { Founding } from './founding.ts';

export interface ClusterViewOptions {
  readonly founding: Pick<Founding, 'clusterId' | 'raftId'>;
  /** Returns the current member list. This is a function, because installing a snapshot replaces the list. */
  readonly members: () => ReplicatedMembers;
  /** Called when other members were added or removed, or their peer URLs changed. */
  readonly onOthers: (others: PeerUrls) => void;
  /** Called when this member was removed. */
  readonly onRemoved: () => void;
}

/**
 * The maximum number of reported peer addresses to keep. The oldest is dropped first, so that unknown callers
 * cannot exhaust memory.
 */
const MET_MAX = 64;

/** This member's view of the cluster, including its own identity. */
export class ClusterView {
  readonly clusterId: number;
  /** This member's id as Raft and the logs use it. */
  readonly raftId: string;
  /** This member's id as it appears in etcd's API. */
  readonly id: number;
  readonly #options: ClusterViewOptions;
  /**
   * The addresses that other members reported when they connected. They may be newer than the ones in this
   * member's log.
   */
  readonly #met = new Map<string, readonly string[]>();
  #isRemoved = false;

  constructor(options: ClusterViewOptions) {
    this.#options = options;
    this.clusterId = options.founding.clusterId;
    this.raftId = options.founding.raftId;
    this.id = memberIdOf(this.raftId);
  }

  get members(): ReplicatedMembers {
    return this.#options.members();
  }
  get self(): MemberRecord | undefined {
    return this.members.get(this.raftId);
  }
  get isLearner(): boolean {
    return this.self?.isLearner === true;
  }
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Returns the peer URLs of the other members, keyed by Raft id. */
  others(): Map<string, string[]> {
    const others = new Map(this.members.all().map(({ raftId, peerUrls }) => [raftId, [...peerUrls]]));
    for (const [raftId, urls] of this.#met) {
      if (this.members.isRemoved(raftId)) continue;
      others.set(raftId, [...new Set([...(others.get(raftId) ?? []), ...urls])]);
    }
    others.delete(this.raftId);
    return others;
  }

  /**
   * Records the peer URLs that another member reports when it connects. This member needs them to send
   * responses, whereas etcd responds on the incoming stream. A leader sends missing log entries only after it
   * has received a response.
   *
   * The local log may not have these URLs yet. The other member may have been added or moved after the last
   * entry applied here, or restarted at a new address before the member list was updated.
   */
  met(raftId: string, urls: readonly string[]): void {
    if (raftId === this.raftId) return;
    const known = this.others().get(raftId) ?? [];
    if (urls.every((url) => known.includes(url))) return;
    const [oldest = ''] = this.#met.keys();
    if (this.#met.size >= MET_MAX && !this.#met.has(raftId)) this.#met.delete(oldest);
    this.#met.set(raftId, urls);
    this.changed();
  }

  /**
   * Returns this member's peer URLs: those from its flags, plus any that were set later with
   * `etcdctl member update`.
   */
  urlsOfSelf(flagged: readonly string[]): string[] {
    return [...new Set([...flagged, ...(this.self?.peerUrls ?? [])])];
  }

  /** Converts a Raft id to an etcd API member id. Returns 0 if `raftId` is undefined. */
  idOf(raftId: string | undefined): number {
    return raftId === undefined ? 0 : memberIdOf(raftId);
  }

  /** Called whenever the members may have changed. */
  changed(): void {
    if (this.members.isRemoved(this.raftId)) this.removed();
    else this.#options.onOthers(this.others());
  }

  /** Called when the log or another member reports that this member was removed. */
  removed(): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    this.#options.onRemoved();
  }
}
