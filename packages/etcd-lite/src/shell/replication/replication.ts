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
  /** The first request id to use after startup. A member must not reuse ids across restarts. */
  readonly firstId: number;
}

/**
 * A member's Raft machinery: the Raft core, its driver, the messages to other members, and the pending
 * proposals.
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

  /**
   * Stops replication, and waits for any write in progress to finish. Stop `proposals` first, or requests
   * will wait until they time out.
   */
  async stop(): Promise<void> {
    await this.node.stop();
    this.#batcher.stop();
  }
}
