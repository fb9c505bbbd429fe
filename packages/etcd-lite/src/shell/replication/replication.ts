import type { Message, Raft } from 'raft-consensus';
import { MessageBatcher } from '../../transport/message-batcher.ts';
import type { PeerTransport } from '../../transport/peers.ts';
import { Proposals } from './proposals.ts';
import { RaftNode, type RaftNodeOptions } from './raft-node.ts';

export interface ReplicationOptions extends Omit<RaftNodeOptions, 'raft' | 'send'> {
  readonly raft: Raft;
  readonly peers: Pick<PeerTransport, 'send'>;
  /** Limits for the duration and the size of a request. */
  readonly timeoutMs: number;
  readonly requestBytesMax: number;
  /** The first id of this run's requests. Two runs of a member must not use the same ids. */
  readonly firstId: number;
}

/**
 * Raft as one member runs it: the core, its driver, the messages to the other members, and the requests that wait for
 * their log entry.
 */
export class Replication {
  readonly raft: Raft;
  readonly node: RaftNode;
  readonly proposals: Proposals;
  readonly #batcher: MessageBatcher;

  constructor(options: ReplicationOptions) {
    const { raft, peers, clock, timeoutMs, requestBytesMax, firstId } = options;
    this.raft = raft;
    this.#batcher = new MessageBatcher(peers, raft, clock);
    this.proposals = new Proposals({
      clock,
      timeoutMs,
      requestBytesMax,
      firstId,
      self: raft.id,
      term: () => raft.term,
      propose: (data) => {
        const outcome = raft.propose(data);
        this.node.wake();
        return outcome;
      },
    });
    this.node = new RaftNode({
      ...options,
      send: (messages) => this.#batcher.send(messages),
      leaderKnown: () => {
        if (raft.leader === raft.id) this.#batcher.leads();
        this.proposals.leaderKnown();
        options.leaderKnown();
      },
    });
  }

  /** Handles messages from other members. */
  step(messages: readonly Message[]): void {
    this.#batcher.received(messages);
    this.node.step(messages);
  }

  campaign(): void {
    this.raft.campaign();
    this.node.runSoon();
  }

  /** Resolves when no write is in progress. Stop `proposals` first, or requests will wait until they time out. */
  async stop(): Promise<void> {
    await this.node.stop();
    this.#batcher.stop();
  }
}
