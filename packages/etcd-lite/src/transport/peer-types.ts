import type { Disk, Logger } from '@kubelab/component-base';
import type { Init } from '@kubelab/rpc';
import type {
  HashKVRequest,
  HashKVResponse,
  LeaseId,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from '@kubelab/rpc/etcd';
import type { Message } from 'raft-consensus';
import type { ClusterDescription, JoinRequest, JoinResponse } from '../wire.ts';

/**
 * Provides the `MemberRecord.incarnation` of this member and of the other members. An unknown incarnation is
 * an empty string.
 */
export interface Incarnations {
  readonly own: string;
  readonly of: (raftId: string) => string;
}

/** Requests between members that are not part of Raft. */
export type PeerQuestion = 'LeaseRenew' | 'LeaseTimeToLive' | 'ChangeMembers' | 'HashKV';

/** The state and callbacks that a running member uses to answer requests from other members. */
export interface PeerServiceOptions {
  readonly clusterId: string;
  /** This member's own id. */
  readonly raftId: string;
  readonly describe: () => ClusterDescription;
  readonly join: (request: JoinRequest) => Promise<JoinResponse>;
  /** Handles a membership change, which is passed as a JSON string. */
  readonly changeMembers: (change: string) => Promise<object>;
  readonly isRemoved: (raftId: string) => boolean;
  readonly incarnations: Incarnations;
  /**
   * Called when this member finds out that it has lost its data: a connecting peer remembers an earlier
   * incarnation of it.
   */
  readonly onDataLossDetected: () => void;
  /** Called with the URLs at which a connecting peer says it can be reached. */
  readonly onMet: (raftId: string, urls: readonly string[]) => void;
  /**
   * Called once, with a function that makes this member ignore a peer's messages until the peer opens a new
   * stream.
   */
  readonly onStreams: (forget: (raftId: string) => void) => void;
  readonly disk: Disk;
  readonly snapshotFolder: string;
  readonly log: Logger;
  readonly onMessages: (messages: readonly Message[]) => void;
  /** Called when the stream of another member has ended, which probably means that it has stopped. */
  readonly onPeerDisconnected: (id: string) => void;
  readonly leaseRenew: (id: LeaseId) => Promise<number>;
  readonly hashKv: (request: HashKVRequest) => Promise<Init<HashKVResponse>>;
  readonly leaseTimeToLive: (request: LeaseTimeToLiveRequest) => Promise<Init<LeaseTimeToLiveResponse>>;
}
