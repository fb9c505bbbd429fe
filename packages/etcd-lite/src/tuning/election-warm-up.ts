import { type Clock, must } from '@kubelab/component-base';
import { confOf, type Entry, emptyHardState, emptyLog, type Message, Raft } from 'raft-consensus';
import { Replication } from '../shell/replication/replication.ts';
import { nextTurn } from '../slices.ts';
import { messageFromWire, messageToWire } from '../transport/message-codec.ts';
import { RecordBuffer } from '../wal/record-buffer.ts';
import { internalRequestCodec, raftMessagesCodec } from '../wire.ts';

const IDS = ['a', 'b', 'c'] as const;
const CLUSTER = confOf(IDS);

/** Number of elections after which the code does not get any quicker. */
const FIRST_COUNT = 12;
/** The first warm-up waits until the start is over, so that it does not delay this member or other processes. */
const FIRST_MS = 1000;
/** V8 throws away compiled code that has not run for a while, so the warm-up is repeated. */
const AGAIN_MS = 60_000;
/** Turns of the event loop that one election may take; more means that the code is broken. */
const TURNS_MAX = 1000;

/**
 * Holds elections in memory now and then, as long as `isNeeded` returns true. Returns a function that stops this.
 *
 * The benefit: a short first election. All clients wait for it, and code that runs for the first time is several times slower.
 *
 * To turn this off, leave out `keepElectionsWarm` in `../member.ts`.
 */
export function keepElectionsWarm(clock: Pick<Clock, 'setTimer'>, isNeeded: () => boolean): () => void {
  const warmUp = (count: number): void => {
    timer = clock.setTimer(AGAIN_MS, () => warmUp(1));
    if (isNeeded()) void warmUpElections(count);
  };
  let timer = clock.setTimer(FIRST_MS, () => warmUp(FIRST_COUNT));
  return () => timer.cancel();
}

/**
 * Three members in memory write and pass leadership on, `count` times; resolves with the term that they reach.
 * Afterwards V8 has compiled the code of elections. It also has to see every type of message and lists of several
 * lengths, because compiled code that meets a new one is thrown away. Everything is real except disk, sockets and
 * clock.
 */
export async function warmUpElections(count: number): Promise<number> {
  const members = new Map<string, MemberInMemory>();
  const post = (message: Message): void => members.get(message.to)?.receive(overTheWire(message));
  for (const id of IDS) members.set(id, new MemberInMemory(id, post));
  let leader = must(members.get(IDS[0]));
  leader.campaign();
  for (let i = 0; i <= count; i++) {
    await until(() => [...members.values()].every(({ raft }) => raft.leader === leader.raft.id));
    for (const member of members.values()) await member.write();
    if (i === count) break;
    const transferee = must(members.get(must(IDS[(i + 1) % IDS.length])));
    leader.transferLeadership(transferee.raft.id);
    leader = transferee;
  }
  for (const member of members.values()) await member.stop();
  return leader.raft.term;
}

/** A member without disk, clock and clients. */
class MemberInMemory {
  readonly raft: Raft;
  readonly #replication: Replication;
  readonly #log = new RecordBuffer();

  constructor(id: string, post: (message: Message) => void) {
    this.raft = new Raft(
      { id },
      { hardState: emptyHardState, conf: CLUSTER, log: emptyLog },
      { int: () => 0 },
    );
    this.#replication = new Replication({
      raft: this.raft,
      peers: { send: (messages) => messages.forEach(post) },
      clock: STOPPED_CLOCK,
      tickMs: 0,
      timeoutMs: 1,
      requestBytesMax: Infinity,
      firstId: 1,
      append: (record) => void this.#log.frame(record, 0),
      apply: (entries) => this.#apply(entries),
      restore: () => Promise.resolve(),
      reads: () => undefined,
      leadership: () => undefined,
      leaderKnown: () => undefined,
      beforeRound: () => undefined,
      spinWait: undefined,
      fatal: (error) => {
        throw error;
      },
    });
  }

  campaign(): void {
    this.#replication.campaign();
  }

  transferLeadership(transferee: string): void {
    this.raft.transferLeadership(transferee);
    this.#replication.node.runSoon();
  }

  write(): Promise<object> {
    return this.#replication.proposals.propose({ put: { key: Buffer.from('k'), value: Buffer.from('v') } });
  }

  /** Takes messages in a turn of the event loop of their own, as they would come from a socket. */
  receive(messages: readonly Message[]): void {
    setImmediate(() => {
      this.#replication.step(messages);
    });
  }

  async stop(): Promise<void> {
    await this.#replication.stop();
    this.#replication.proposals.stop();
  }

  #apply(entries: readonly Entry[]): void {
    for (const { data, term } of entries) {
      if (data.length === 0) this.#replication.proposals.termApplied(term);
      else
        this.#replication.proposals.applied(internalRequestCodec.decode(data), {
          changes: [],
          response: {},
          error: undefined,
        });
    }
  }
}

/** A clock on which no timer ever fires. */
const STOPPED_CLOCK: Clock = {
  now: () => 0,
  monotonic: () => 0,
  setTimer: () => ({ cancel: () => undefined }),
  sleep: () => new Promise(() => undefined),
};

function overTheWire(message: Message): Message[] {
  const bytes = raftMessagesCodec.encode({ messages: [messageToWire(message)] });
  const { messages } = raftMessagesCodec.decode(bytes);
  return messages.map(messageFromWire).filter((decoded) => decoded !== undefined);
}

async function until(isSo: () => boolean): Promise<void> {
  for (let i = 0; i < TURNS_MAX && !isSo(); i++) await nextTurn();
}
