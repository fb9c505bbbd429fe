import { errorMessage, type Random } from '@kubelab/component-base';
import {
  EtcdError,
  messageFromWire,
  messageToWire,
  type PeerCall,
  type PeersOptions,
  type PeerTransport,
  raftMessageCodec,
  type SnapshotChunk,
} from '@kubelab/etcd-lite';
import { RpcError, StatusCode } from '@kubelab/rpc';
import type { Message, SnapshotMessage } from 'raft-consensus';
import type { ProcessRun, Timeline } from './timeline.ts';

/** The current behaviour of the network. */
export interface NetworkBehaviour {
  lossRate: number;
  duplicationRate: number;
  /** Share of messages that take a hundred times longer, so that others overtake them. */
  delayRate: number;
  /** Share of forwarded proposals that arrive seconds late, as after a retransmission by TCP. */
  stallRate: number;
  /** The blocked network directions. The entry `a>b` blocks messages from machine `a` to machine `b`. */
  readonly blocked: Set<string>;
  /** Machines that clients cannot reach. */
  readonly hidden: Set<string>;
}

/**
 * Identifies a sender, which is one member process from its start to its exit. After a restart, the member
 * uses new streams.
 */
export interface Sender {
  readonly raftId: string;
  readonly stream: number;
  /** CONF-8: the sender's incarnation, and the incarnation that the sender expects the receiver to have. */
  readonly incarnation: string;
  readonly incarnationTo: string;
  readonly urls: readonly string[];
}

/** `yes` if a stream is accepted. The other values are reasons for rejecting it. */
export type Reception = 'yes' | 'no' | 'removed' | 'forgotten';

/** The connection of a machine to the network. */
export interface Endpoint {
  readonly run: ProcessRun;
  /** The Raft ID of the member that is currently accepting streams, if any. */
  readonly served: string | undefined;
  /**
   * Decides whether to accept a stream to the member `to`. A sender that was removed from the cluster must be
   * told so.
   */
  admits(from: Sender, to: string): Reception;
  deliver(messages: readonly Message[]): void;
  receiveSnapshot(chunks: AsyncIterable<SnapshotChunk>): Promise<void>;
  /** Handles a call from another member. On failure, rejects with a gRPC error. */
  answer(question: string, request: object): Promise<object>;
}

export interface NetworkOptions {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly at: (url: string) => Endpoint | undefined;
  /** Called for each message that a member sends, before the network decides whether to drop it. */
  readonly onSent: (message: Message) => void;
}

const LATENCY_MS = 0.3;
const STALL_MS = 3000;

/**
 * The network between the members. Messages pass through the real codec and are then subject to the current
 * faults.
 */
export class SimNetwork {
  readonly behaviour: NetworkBehaviour = {
    lossRate: 0,
    duplicationRate: 0,
    delayRate: 0,
    stallRate: 0,
    blocked: new Set(),
    hidden: new Set(),
  };
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #at: (url: string) => Endpoint | undefined;
  readonly #onSent: (message: Message) => void;
  #streamCount = 0;

  constructor({ timeline, random, at, onSent }: NetworkOptions) {
    this.#timeline = timeline;
    this.#random = random;
    this.#at = at;
    this.#onSent = onSent;
  }

  /** Number of streams opened so far. */
  get streamCount(): number {
    return this.#streamCount;
  }

  transportOf(run: ProcessRun, options: PeersOptions): PeerTransport {
    const stream = ++this.#streamCount;
    const { incarnations, self: raftId, selfUrls } = options;
    const senderTo = (id: string): Sender => ({
      raftId,
      stream,
      incarnation: incarnations.own,
      incarnationTo: incarnations.of(id),
      urls: selfUrls(),
    });
    let { peers } = options;
    // Prefer the URL at which the member is actually listening, because a real connection would try each
    // address in turn.
    const urlTo = (to: string): string | undefined => {
      const urls = peers.get(to);
      return urls?.find((each) => this.#at(each)?.served === to) ?? urls?.[0];
    };
    const way = (to: string): Way | undefined => {
      const url = urlTo(to);
      return url === undefined ? undefined : { run, sender: senderTo(to), options, url, to };
    };
    return {
      send: (messages) => {
        if (!run.isAlive) return;
        for (const message of messages) {
          this.#onSent(message);
          const there = way(message.to);
          if (message.type === 'snapshot') void this.#sendSnapshot(there, options, message);
          else if (there !== undefined) this.#send(there, message);
        }
      },
      ask: <T>(id: string, question: string, request: object, timeoutMs: number) => {
        const url = urlTo(id);
        if (url === undefined) return Promise.reject(new EtcdError('noLeader'));
        return this.#ask(run, url, timeoutMs, question, (endpoint) => {
          if (endpoint.admits(senderTo(id), id) === 'yes') return endpoint.answer(question, request);
          throw new RpcError(StatusCode.FAILED_PRECONDITION, 'the member rejected the request');
        }) as Promise<T>;
      },
      setPeers: (known) => {
        peers = known;
      },
      // A reachable member is reported as having been connected for a long time.
      activeSinceMs: (id) => {
        const there = this.#at(urlTo(id) ?? '');
        const isReached = there?.served === id && this.isOpen(run.node, there.run.node);
        return isReached ? -ACTIVE_MS : undefined;
      },
      close: () => undefined,
    };
  }

  /** Returns the peer calls that a process can make without being a cluster member. */
  callsOf(run: ProcessRun): PeerCall {
    return <T>(url: string, rpc: string, request: object, timeoutMs: number) =>
      this.#ask(run, url, timeoutMs, rpc, (endpoint) => endpoint.answer(rpc, request)) as Promise<T>;
  }

  isOpen(from: string, to: string): boolean {
    return !this.behaviour.blocked.has(`${from}>${to}`);
  }

  #isLost(from: string, to: string): boolean {
    return !this.isOpen(from, to) || this.#random.float() < this.behaviour.lossRate;
  }

  #send(way: Way, message: Message): void {
    const wire = raftMessageCodec.encode(messageToWire(message));
    const { duplicationRate, stallRate } = this.behaviour;
    const isProposal = message.type === 'propose';
    // A real stream delivers a message at most once, but Raft must tolerate duplicates of everything except
    // proposals.
    const isTwice = !isProposal && this.#random.float() < duplicationRate;
    const stallMs = isProposal && this.#random.float() < stallRate ? STALL_MS * this.#random.float() : 0;
    for (let copies = isTwice ? 2 : 1; copies > 0; copies--) {
      this.#deliver(way, `${message.type} term ${message.term}`, stallMs, (endpoint) => {
        const received = messageFromWire(raftMessageCodec.decode(wire));
        if (received !== undefined) endpoint.deliver([received]);
      });
    }
  }

  /** Delivers to a member, which may reject the stream. */
  #deliver(way: Way, what: string, stallMs: number, fn: (endpoint: Endpoint) => void): void {
    const { run, sender, options, url, to } = way;
    const there = this.#at(url)?.run.node ?? url;
    if (this.#isLost(run.node, there)) return;
    this.#later(run.node, url, what, stallMs, (endpoint) => {
      const admitted = endpoint.admits(sender, to);
      if (admitted === 'yes') return fn(endpoint);
      if (admitted === 'no' || this.#isLost(there, run.node)) return;
      this.#timeline.at(LATENCY_MS, run, { event: 'refused', note: admitted }, () => {
        if (admitted === 'removed') options.onRemoved();
        else options.onDataLossDetected();
      });
    });
  }

  /**
   * Runs `fn` at whichever endpoint has the address `url` when the message arrives. The sender is not told if
   * the message is lost.
   */
  #later(from: string, url: string, what: string, stallMs: number, fn: (endpoint: Endpoint) => void): void {
    const isSlow = this.#random.float() < this.behaviour.delayRate;
    const delayMs = LATENCY_MS * (0.5 + this.#random.float()) * (isSlow ? 100 : 1) + stallMs;
    const owner = (): ProcessRun | undefined => this.#at(url)?.run;
    this.#timeline.at(delayMs, owner, { event: 'deliver', note: `${what} from ${from}` }, () => {
      const endpoint = this.#at(url);
      if (endpoint !== undefined) fn(endpoint);
    });
  }

  async #sendSnapshot(way: Way | undefined, options: PeersOptions, message: SnapshotMessage): Promise<void> {
    const { to } = message;
    let isAnswered = false;
    const report = (ok: boolean): void => {
      if (isAnswered) return;
      isAnswered = true;
      options.onSnapshotSent(to, ok);
    };
    if (way === undefined) return report(false);
    const { run } = way;
    this.#timeline.at(SNAPSHOT_TIMEOUT_MS, run, { event: 'snapshot-timeout' }, () => report(false));
    const source = await options.newestSnapshot();
    if (source === undefined) return report(false);
    const content = await options.disk.readFile(source.path);
    if (content === undefined) return report(false);
    const wire = messageToWire({ ...message, snapshot: { metadata: source.metadata } });
    const isCutOff = this.#random.float() < this.behaviour.lossRate;
    const back = (what: string, isOk: boolean, there: string): void => {
      if (this.#isLost(there, run.node)) return;
      this.#timeline.at(LATENCY_MS, run, { event: 'deliver', note: `${what} from ${there}` }, () =>
        report(isOk),
      );
    };
    this.#deliver(way, `snapshot ${source.metadata.index}`, 0, (endpoint) => {
      const { node } = endpoint.run;
      const chunks = piecesOf(raftMessageCodec.decode(raftMessageCodec.encode(wire)), content, isCutOff);
      endpoint.receiveSnapshot(chunks).then(
        () => back('snapshot taken', true, node),
        () => back('snapshot refused', false, node),
      );
    });
  }

  /** Makes a call to another member. The request or the response may be lost. */
  #ask(
    run: ProcessRun,
    url: string,
    timeoutMs: number,
    what: string,
    fn: (endpoint: Endpoint) => Promise<object>,
  ): Promise<object> {
    return new Promise((resolve, reject) => {
      let isOver = false;
      const timer = this.#timeline.at(timeoutMs, run, { event: 'ask-timeout' }, () => {
        isOver = true;
        reject(new RpcError(StatusCode.DEADLINE_EXCEEDED, 'deadline exceeded'));
      });
      const there = this.#at(url)?.run.node ?? url;
      const reply = (settle: () => void): void => {
        isOver = true;
        if (this.#isLost(there, run.node)) return broken(KEEPALIVE_MS * (0.5 + this.#random.float()));
        this.#timeline.at(LATENCY_MS, run, { event: 'deliver', note: `answer from ${there}` }, () => {
          timer.cancel();
          settle();
        });
      };
      const refuse = (err: unknown): void => reply(() => reject(wireError(err)));
      // gRPC detects a broken connection by itself: soon if the port is closed, later if packets are lost.
      const breakOff = (): void => {
        timer.cancel();
        reject(new RpcError(StatusCode.UNAVAILABLE, 'connection broken'));
      };
      const broken = (delayMs: number): void => {
        this.#timeline.at(delayMs, run, { event: 'call-breaks', note: what }, breakOff);
      };
      const callee = this.#at(url)?.run;
      if (callee?.isAlive !== true) return broken(LATENCY_MS);
      if (this.#isLost(run.node, there)) return broken(KEEPALIVE_MS * (0.5 + this.#random.float()));
      const watchCallee = (): void => {
        this.#timeline.at(KEEPALIVE_MS / 10, run, { event: 'call-checks', note: what }, () => {
          if (isOver) return;
          if (callee.isAlive) watchCallee();
          else breakOff();
        });
      };
      watchCallee();
      this.#later(run.node, url, what, 0, (endpoint) => {
        const answered = async (): Promise<object> => fn(endpoint);
        answered().then((value) => {
          const copy: object = structuredClone(value);
          reply(() => resolve(copy));
        }, refuse);
      });
    });
  }
}

/**
 * A connection from a running member to another member. The target is identified by its Raft ID, because its
 * address may change.
 */
interface Way {
  readonly run: ProcessRun;
  readonly sender: Sender;
  readonly options: PeersOptions;
  readonly url: string;
  readonly to: string;
}

/** Reduces an error to its gRPC code and message, which is all that the network transports. */
function wireError(err: unknown): RpcError {
  if (err instanceof RpcError) return new RpcError(err.code, err.details);
  return new RpcError(StatusCode.UNKNOWN, errorMessage(err));
}

const KEEPALIVE_MS = 3000;
const ACTIVE_MS = 3_600_000;
const SNAPSHOT_TIMEOUT_MS = 1000;
const PIECE_BYTES = 1024;

async function* piecesOf(
  message: SnapshotChunk['message'],
  content: Uint8Array,
  isCutOff: boolean,
): AsyncGenerator<SnapshotChunk> {
  const none = new Uint8Array();
  yield { message, data: none, isLast: false };
  for (let at = 0; at < content.length; at += PIECE_BYTES) {
    if (isCutOff && at > 0) return;
    yield { message: null, data: content.subarray(at, at + PIECE_BYTES), isLast: false };
  }
  yield { message: null, data: none, isLast: true };
}
