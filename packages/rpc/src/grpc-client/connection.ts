import { type ClientHttp2Session, connect } from 'node:http2';
import { realClock } from '@kubelab/component-base';
import { connectSocket } from '../connect-socket.ts';
import { StatusCode, UnsentError } from '../status.ts';
import { type ClientTls, hostPort, isSecure } from '../tls.ts';
import { type CallReceiver, type Carrier, ClientCall, type UnaryOptions } from './call.ts';

export interface ChannelOptions {
  readonly tls?: ClientTls | undefined;
  /** A ping is sent after this much silence, to notice a peer that hangs. 0 turns pings off. */
  readonly keepaliveTimeMs?: number;
  readonly keepaliveTimeoutMs?: number;
}

const KEEPALIVE_TIME_MS = 10_000;
const KEEPALIVE_TIMEOUT_MS = 5000;
const CONNECT_TIMEOUT_MS = 20_000;
/** Calls wait no longer than this for a server that could not be reached the last time. The attempt goes on without them. */
const RETRY_WAIT_MS = 250;

/** One attempt to connect to a server, and the calls on that connection. It keeps the process alive only while it has calls. */
export class ClientConnection implements Carrier {
  readonly authority: string;
  /** Why the server could not be reached; undefined if it was, or while that is not known. */
  failure: string | undefined;
  readonly #options: ChannelOptions;
  readonly #session: ClientHttp2Session;
  readonly #destroy: () => void;
  readonly #waiting = new Set<ClientCall>();
  #callCount = 0;
  #isConnected = false;
  #heardMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(url: string, options: ChannelOptions, lastFailure: string | undefined) {
    this.#options = options;
    this.authority = url.startsWith('unix:') ? 'localhost' : hostPort(url);
    const socket = connectSocket(url, options.tls, 'h2');
    const session = connect(`${isSecure(url) ? 'https' : 'http'}://${this.authority}`, {
      createConnection: () => socket,
      // Answers have no limit, and Node's would count those that are being read.
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
    });
    this.#session = session;
    // The session alone would wait until the server has taken its last bytes.
    this.#destroy = () => {
      session.destroy();
      socket.destroy();
    };
    this.#after(lastFailure === undefined ? 0 : RETRY_WAIT_MS, () => {
      if (lastFailure !== undefined) this.#refuse(lastFailure);
      this.#after(CONNECT_TIMEOUT_MS, () => this.#giveUp('connect ETIMEDOUT'));
    });
    // With TLS 1.3 a server refuses a certificate after the handshake, so only its settings show that it takes calls.
    session.once('remoteSettings', () => this.#connected());
    // The error for a name with several addresses has a code and no message.
    session.on('error', ({ message, code = '' }: NodeJS.ErrnoException) => this.#refuse(message || code));
    session.once('close', () => {
      clearTimeout(this.#timer);
      this.#refuse(this.failure ?? 'the connection was closed');
      if (!this.#isConnected) socket.destroy();
    });
  }

  /** True if it takes no more calls. */
  get isOver(): boolean {
    return this.#session.closed || this.#session.destroyed;
  }

  get isReady(): boolean {
    return this.#isConnected && !this.isOver;
  }

  start(path: string, options: UnaryOptions, receiver: CallReceiver): ClientCall {
    const call = new ClientCall(path, options, receiver, this);
    if (this.#callCount++ === 0) this.#session.ref();
    if (options.signal?.aborted === true) call.cancel();
    else if (this.#isConnected) call.open(this.#session);
    else if (this.failure === undefined) this.#waiting.add(call);
    else call.fail(unreachable(this.failure));
    return call;
  }

  heard(): void {
    this.#heardMs = realClock.monotonic();
  }

  release(call: ClientCall): void {
    this.#waiting.delete(call);
    if (--this.#callCount === 0) this.#session.unref();
  }

  /** Calls that were sent go on until their end. */
  close(): void {
    if (this.#isConnected) this.#session.close();
    else this.#giveUp('the channel has been closed');
  }

  #giveUp(why: string): void {
    this.#refuse(why);
    this.#destroy();
  }

  #connected(): void {
    // A server that shuts down may send its settings and its farewell together.
    if (this.isOver) return;
    this.#isConnected = true;
    this.failure = undefined;
    this.heard();
    this.#keepAlive();
    for (const call of this.#waiting) call.open(this.#session);
    this.#waiting.clear();
  }

  #refuse(why: string): void {
    if (this.#isConnected) return;
    this.failure = why;
    for (const call of this.#waiting) call.fail(unreachable(why));
  }

  /** Pings a server that has calls and is silent, and drops the connection if no answer comes. */
  #keepAlive(): void {
    const { keepaliveTimeMs = KEEPALIVE_TIME_MS, keepaliveTimeoutMs = KEEPALIVE_TIMEOUT_MS } = this.#options;
    if (keepaliveTimeMs === 0 || this.#session.destroyed) return clearTimeout(this.#timer);
    const leftMs = this.#heardMs + keepaliveTimeMs - realClock.monotonic();
    if (leftMs > 0 || this.#callCount === 0)
      return this.#after(leftMs > 0 ? leftMs : keepaliveTimeMs, () => this.#keepAlive());
    this.#after(keepaliveTimeoutMs, this.#destroy);
    this.#session.ping((error) => {
      if (error !== null) return;
      this.heard();
      this.#keepAlive();
    });
  }

  #after(ms: number, act: () => void): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(act, Math.ceil(ms)).unref();
  }
}

function unreachable(why: string): UnsentError {
  return new UnsentError(StatusCode.UNAVAILABLE, `No connection established: ${why}`);
}
