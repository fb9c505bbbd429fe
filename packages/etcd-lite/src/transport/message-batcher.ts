import type { Clock, Timer } from '@kubelab/component-base';
import type { Message, Status } from 'raft-consensus';
import type { PeerTransport } from './peers.ts';

/** The Raft state of all members, including this member. */
type Known = Pick<Status, 'id' | 'conf' | 'progress'>;

/** The longest time that a message is held back. */
const WAIT_MS = 5;
/**
 * After a member sends a request, messages to it are not batched for this long. The same applies after a
 * leader change.
 */
const ASKED_MS = 1000;

/**
 * Holds back messages that another member does not need immediately, until another message is sent to it or a
 * few milliseconds have passed:
 * - the commit index, because the next append contains it too;
 * - the entry of a single write, if the other members already form a quorum. The recipient then gets several
 *   entries in one batch.
 *
 * As a result, a client that writes keys sequentially causes fewer messages and disk writes. A member with
 * its own clients, which forwards proposals or requests read indexes, gets everything immediately. To Raft
 * this looks like network delay: nothing is lost, and each member's messages stay in order.
 */
export class MessageBatcher {
  readonly #peers: Pick<PeerTransport, 'send'>;
  readonly #raft: { readonly status: () => Known };
  readonly #clock: Clock;
  readonly #held = new Map<string, Message[]>();
  /** Monotonic time in ms of each member's last request. */
  readonly #askedAtMs = new Map<string, number>();
  #ledAtMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(peers: Pick<PeerTransport, 'send'>, raft: { readonly status: () => Known }, clock: Clock) {
    this.#peers = peers;
    this.#raft = raft;
    this.#clock = clock;
  }

  send(messages: readonly Message[]): void {
    const urgentReceivers = this.#urgentReceivers(messages);
    const leaving: Message[] = [];
    for (const message of messages) {
      if (urgentReceivers.has(message.to)) leaving.push(...followedBy(this.#taken(message.to), message));
      else this.#hold(message);
    }
    if (leaving.length > 0) this.#peers.send(leaving);
  }

  /** Called with the messages from other members. */
  received(messages: readonly Message[]): void {
    for (const { type, from } of messages) {
      if (type !== 'propose' && type !== 'read-index') continue;
      this.#askedAtMs.set(from, this.#clock.monotonic());
      const held = this.#taken(from);
      if (held.length > 0) this.#peers.send(held);
    }
  }

  /** Called when this member becomes the leader. */
  leads(): void {
    this.#ledAtMs = this.#clock.monotonic();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Returns the members that must be sent a message now. */
  #urgentReceivers(messages: readonly Message[]): ReadonlySet<string> {
    const urgentReceivers = new Set<string>();
    const isLone = messages.every((message) => message.type !== 'append' || message.entries.length === 1);
    let needed: ReadonlySet<string> | undefined;
    for (const { type, to } of messages) {
      if (urgentReceivers.has(to)) continue;
      const mayWait =
        type === 'commit' || (type === 'append' && isLone && !(needed ??= this.#needed()).has(to));
      if (!mayWait || this.#hasAsked(to)) urgentReceivers.add(to);
    }
    return urgentReceivers;
  }

  #needed(): ReadonlySet<string> {
    return new Set(neededForQuorum(this.#raft.status()));
  }

  #hasAsked(id: string): boolean {
    const atMs = Math.max(this.#ledAtMs, this.#askedAtMs.get(id) ?? this.#ledAtMs);
    return this.#clock.monotonic() - atMs < ASKED_MS;
  }

  #hold(message: Message): void {
    const held = this.#held.get(message.to) ?? [];
    this.#held.set(message.to, followedBy(held, message));
    this.#timer ??= this.#clock.setTimer(WAIT_MS, () => this.#sendAll());
  }

  #taken(id: string): Message[] {
    const held = this.#held.get(id) ?? [];
    this.#held.delete(id);
    return held;
  }

  #sendAll(): void {
    this.#timer = undefined;
    const held = [...this.#held.values()].flat();
    this.#held.clear();
    if (held.length > 0) this.#peers.send(held);
  }
}

/** Drops a held commit message if an append follows, because the append contains the commit index. */
function followedBy(held: Message[], message: Message): Message[] {
  if (message.type === 'append' && held.at(-1)?.type === 'commit') held.pop();
  held.push(message);
  return held;
}

/**
 * Returns the smallest set of followers that forms a quorum with the leader, preferring those with the
 * longest logs. Returns all followers if too few are replicating, or during a joint configuration.
 */
export function neededForQuorum({ id, conf, progress }: Known): string[] {
  const others = conf.voters.filter((voter) => voter !== id);
  const following = others.filter((voter) => progress[voter]?.state === 'replicate');
  const count = Math.floor(conf.voters.length / 2) + 1 - (others.length < conf.voters.length ? 1 : 0);
  if (conf.votersOutgoing.length > 0 || following.length < count) return Object.keys(progress);
  return following.toSorted((a, b) => (progress[b]?.match ?? 0) - (progress[a]?.match ?? 0)).slice(0, count);
}
