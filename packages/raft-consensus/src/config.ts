/** The core's settings. Times are in ticks, whose length the driver decides. */
import type { NodeId } from './types.ts';

export interface RaftConfig {
  readonly id: NodeId;
  /**
   * Ticks without a message from the leader before a follower campaigns. The actual timeout is randomized in
   * [n, 2n), so that split votes are rare. This is also the leader's lease: a follower that has heard from
   * its leader within this time refuses to vote.
   */
  readonly electionTicks: number;
  /**
   * Ticks between heartbeats. Must be well below electionTicks, or a single lost heartbeat triggers an
   * election.
   */
  readonly heartbeatTicks: number;
  /**
   * If true, a member checks that it could win an election before it increases its term. A member that
   * returns from a partition then does not depose a working leader. Default true.
   */
  readonly preVote: boolean;
  /**
   * If true, a leader steps down when it has not heard from a majority for electionTicks. Voters also ignore
   * candidates while the current leader's lease is valid. Default true.
   */
  readonly checkQuorum: boolean;
  /**
   * `safe` (the default): a read waits for one round of heartbeats. `lease`: a read trusts the leader's
   * lease, which is only correct if no member's clock runs much faster than another's. `lease` requires
   * checkQuorum.
   */
  readonly readOnly: 'safe' | 'lease';
  /**
   * Whether followers forward proposals to the leader. If false, `propose` returns `not-leader`. Default
   * true.
   */
  readonly forwardProposals: boolean;
  /**
   * Maximum bytes of entries in one append message. At least one entry is sent, whatever its size. Default 1
   * MiB.
   */
  readonly messageBytesMax: number;
  /**
   * Maximum bytes of entries that one `Ready` passes to the state machine, so that applying them does not
   * starve heartbeats. Default 4 MiB.
   */
  readonly committedBytesMax: number;
  /**
   * Maximum number of in-flight append messages per follower, which allows pipelining without flooding a slow
   * one. Default 256.
   */
  readonly inflightMessagesMax: number;
  /**
   * Maximum bytes of in-flight entries per follower, which limits the memory that a dead follower can tie up.
   * Default 64 MiB.
   */
  readonly inflightBytesMax: number;
  /**
   * Maximum bytes of uncommitted entries at the leader, which limits memory while there is no quorum. Default
   * 256 MiB.
   */
  readonly uncommittedBytesMax: number;
  /** Maximum bytes of one proposal. Default 4 MiB. */
  readonly entryBytesMax: number;
  /** Maximum number of reads that wait for a read index on this node. Default 65,536. */
  readonly readsPendingMax: number;
}

const MiB = 1024 * 1024;

export const defaultConfig: Omit<RaftConfig, 'id'> = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: true,
  checkQuorum: true,
  readOnly: 'safe',
  forwardProposals: true,
  messageBytesMax: 1 * MiB,
  committedBytesMax: 4 * MiB,
  inflightMessagesMax: 256,
  inflightBytesMax: 64 * MiB,
  uncommittedBytesMax: 256 * MiB,
  entryBytesMax: 4 * MiB,
  readsPendingMax: 65_536,
};

/** The id is the only setting without a default. */
export type RaftOptions = Pick<RaftConfig, 'id'> & Partial<Omit<RaftConfig, 'id'>>;

/** Fills in the defaults. If a setting is invalid, throws a `RangeError` that includes its name. */
export function raftConfig(options: RaftOptions): RaftConfig {
  const config: RaftConfig = { ...defaultConfig, ...options };
  if (config.id === '') throw new RangeError('id must not be empty');
  const positive = [
    'heartbeatTicks',
    'electionTicks',
    'messageBytesMax',
    'committedBytesMax',
    'inflightMessagesMax',
    'inflightBytesMax',
    'uncommittedBytesMax',
    'entryBytesMax',
    'readsPendingMax',
  ] as const;
  for (const name of positive) {
    if (!Number.isSafeInteger(config[name]) || config[name] <= 0) {
      throw new RangeError(`${name} must be a positive integer, got ${config[name]}`);
    }
  }
  if (config.electionTicks <= config.heartbeatTicks) {
    throw new RangeError('electionTicks must be greater than heartbeatTicks');
  }
  if (config.inflightBytesMax < config.messageBytesMax) {
    throw new RangeError('inflightBytesMax must not be less than messageBytesMax');
  }
  if (config.readOnly === 'lease' && !config.checkQuorum) {
    throw new RangeError(
      'readOnly "lease" needs checkQuorum: without it a leader does not know when its lease ends',
    );
  }
  return config;
}
