import { type Clock, type Logger, must, setAwakeTimer, type Timer } from '@kubelab/component-base';
import { Channel, type Metadata } from '../channel.ts';
import { isRpcError, RpcError, StatusCode } from '../status.ts';
import type { ClientTls } from '../tls.ts';
import { isDiskFull, isRetryableRead, isRetryableWrite } from './errors.ts';
import { type EtcdUser, Login } from './login.ts';
import { etcdServices } from './services.ts';

export interface EtcdClientOptions {
  /**
   * Endpoint URLs such as `https://etcd-1:2379`. The client uses the first endpoint that responds, until that
   * endpoint fails.
   */
  readonly endpoints: readonly string[];
  readonly tls?: ClientTls;
  /** The user to log in as, if etcd has authentication enabled. */
  readonly user?: EtcdUser;
  readonly log: Logger;
  readonly clock: Clock;
  /** The timeout for one call, including all its retries. */
  readonly requestTimeoutMs?: number;
  /**
   * Sends small writes on one stream if the server is etcd-lite. That stream keeps the process running until
   * the client is closed.
   */
  readonly batchesWrites?: boolean;
}

export interface CallOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export type EtcdService = keyof typeof etcdServices;
type CallKind = 'read' | 'write';

const REQUEST_TIMEOUT_MS = 10_000;
/**
 * The timeout of a read's first attempt. It is short, so that the client quickly moves on from a hung member.
 * It doubles with each retry, so that a large list can still finish.
 */
const READ_ATTEMPT_MS = 4000;
/**
 * If a member has not responded to any call for this long, it is considered suspect and new calls are sent to
 * the next member.
 */
const SUSPECT_MS = 1500;
/** The timeout for one write attempt while the connection is not established yet. */
const CONNECT_ATTEMPT_MS = 2000;
const BACKOFF_MIN_MS = 25;
const BACKOFF_MAX_MS = 400;
// etcd drops connections that ping more often than every 5 s. The timeout is long, because dropping a
// connection fails the writes on it. New calls leave a hung member much earlier, after `SUSPECT_MS`.
const KEEPALIVE = { keepaliveTimeMs: 5_500, keepaliveTimeoutMs: 10_000 };

/**
 * The endpoints of one cluster. Calls use the current endpoint, and move on to the next one when it fails.
 */
export class Endpoints {
  readonly #channels: readonly Channel[];
  readonly login: Login | undefined;
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #requestTimeoutMs: number;
  readonly #batchesWrites: boolean;
  /** The number of calls that each member has answered successfully. */
  readonly #answers = new Map<Channel, number>();
  #current = 0;
  #closed = false;
  readonly #suspectListeners = new Set<(channel: Channel) => void>();
  readonly #closeListeners = new Set<() => void>();

  constructor(options: EtcdClientOptions) {
    this.#channels = options.endpoints.map((url) => new Channel(url, { tls: options.tls, ...KEEPALIVE }));
    must(this.#channels[0], 'an endpoint');
    this.login = options.user && new Login(options.user);
    this.#log = options.log;
    this.#clock = options.clock;
    this.#requestTimeoutMs = options.requestTimeoutMs ?? REQUEST_TIMEOUT_MS;
    this.#batchesWrites = options.batchesWrites === true;
  }

  get current(): Channel {
    return must(this.#channels[this.#current]);
  }

  of(url: string): Channel {
    return must(
      this.#channels.find((channel) => channel.url === url),
      `endpoint ${url}`,
    );
  }

  /** Switches from a failed channel to the next endpoint, unless another caller has already done so. */
  moveOnFrom(failed: Channel, why: unknown): void {
    if (this.#closed || failed !== this.current || this.#channels.length === 1) return;
    this.#current = (this.#current + 1) % this.#channels.length;
    this.#log.info('switching to the next etcd endpoint', {
      from: failed.url,
      to: this.current.url,
      err: why,
    });
  }

  /**
   * Registers `listener` to be called when a channel hangs, so that the caller can move its streams to
   * another endpoint. Returns a function that removes the listener.
   */
  onSuspect(listener: (channel: Channel) => void): () => void {
    this.#suspectListeners.add(listener);
    return () => this.#suspectListeners.delete(listener);
  }

  /**
   * Suspects the member once it has been silent for `SUSPECT_MS`. A member that answers other calls is only
   * slow.
   */
  #watchForSilence(channel: Channel): Timer {
    const wait = (): Timer => {
      const before = this.#answers.get(channel);
      return setAwakeTimer(this.#clock, SUSPECT_MS, () => {
        if (this.#answers.get(channel) === before) this.#suspect(channel);
        else timer = wait();
      });
    };
    let timer = wait();
    return { cancel: () => timer.cancel() };
  }

  #suspect(channel: Channel): void {
    if (this.#closed || this.#channels.length === 1) return;
    this.moveOnFrom(channel, 'no answer');
    for (const listener of [...this.#suspectListeners]) listener(channel);
  }

  /** Makes a unary call, and retries it as long as that is safe and there is time left. */
  call<Res>(
    service: EtcdService,
    rpc: string,
    kind: CallKind,
    request: object,
    options: CallOptions = {},
  ): Promise<Res> {
    const method = this.#batchesWrites && kind === 'write' ? 'batched' : 'unary';
    return this.#attempts(kind, options, (channel, timeoutMs, metadata) =>
      channel[method]<Res>(etcdServices[service], rpc, request, {
        metadata,
        timeoutMs,
        signal: options.signal,
      }),
    );
  }

  /**
   * Opens a new stream, sends one request, and resolves with the response. The request may be retried, so it
   * must be safe to repeat.
   */
  exchange<Res>(service: EtcdService, rpc: string, request: object): Promise<Res> {
    return this.#attempts('read', {}, (channel, timeoutMs, metadata) =>
      channel.exchange<Res>(etcdServices[service], rpc, request, { metadata, timeoutMs }),
    );
  }

  /** Calls `ask`, adding the user's token to the metadata if a user is configured. */
  asUser<Res>(channel: Channel, metadata: Metadata, ask: (metadata: Metadata) => Promise<Res>): Promise<Res> {
    return this.login === undefined ? ask(metadata) : this.login.ask(channel, metadata, ask);
  }

  async #attempts<Res>(
    kind: CallKind,
    options: CallOptions,
    ask: (channel: Channel, timeoutMs: number, metadata: Metadata) => Promise<Res>,
  ): Promise<Res> {
    const untilMs = this.#clock.monotonic() + (options.timeoutMs ?? this.#requestTimeoutMs);
    const isRetryable = kind === 'read' ? isRetryableRead : isRetryableWrite;
    for (let attempt = 0; ; attempt++) {
      if (this.#closed) throw new RpcError(StatusCode.CANCELLED, 'etcd client is closed');
      const channel = this.current;
      const leftMs = untilMs - this.#clock.monotonic();
      const timeoutMs = Math.max(1, Math.min(leftMs, attemptTimeoutMs(kind, channel, attempt)));
      const suspectTimer = this.#watchForSilence(channel);
      try {
        const answer = await this.asUser(channel, REQUIRE_LEADER, (metadata) =>
          ask(channel, timeoutMs, metadata),
        );
        this.#answers.set(channel, (this.#answers.get(channel) ?? 0) + 1);
        return answer;
      } catch (error) {
        // If the caller did not cancel the call, a CANCELLED status means that the server was shut down
        // during the call.
        const isCutOff = isRpcError(error, 'CANCELLED') && options.signal?.aborted !== true;
        const isHung = isRpcError(error, 'DEADLINE_EXCEEDED') && timeoutMs < leftMs;
        // Switch to another endpoint, even if this call is a write that cannot be retried. The failure still
        // shows that this endpoint is not usable.
        if (isCutOff || isDiskFull(error) || isRpcError(error, 'UNAVAILABLE', 'DEADLINE_EXCEEDED'))
          this.moveOnFrom(channel, error);
        // Try another member, which may still have disk space. Once all members have been tried, return the
        // error immediately.
        const hasOthers = isDiskFull(error) && attempt + 1 < this.#channels.length;
        const isSafe = isRetryable(error) || hasOthers || (kind === 'read' && (isHung || isCutOff));
        if (!isSafe || this.#closed) throw error;
        const pauseMs = backoffMs(attempt, this.#channels.length);
        if (this.#clock.monotonic() + pauseMs >= untilMs) throw error;
        if (pauseMs > 0) await this.#clock.sleep(pauseMs, options.signal);
      } finally {
        suspectTimer.cancel();
      }
    }
  }

  /**
   * Registers a listener that is called once, before the channels are closed. Returns a function that removes
   * the listener.
   */
  onClose(listener: () => void): () => void {
    this.#closeListeners.add(listener);
    return () => this.#closeListeners.delete(listener);
  }

  close(): void {
    this.#closed = true;
    for (const listener of [...this.#closeListeners]) listener();
    for (const channel of this.#channels) channel.close();
  }
}

/** Metadata that makes a member without a leader reject the call immediately instead of letting it wait. */
export const REQUIRE_LEADER: Metadata = { hasleader: 'true' };

function attemptTimeoutMs(kind: CallKind, channel: Channel, attempt: number): number {
  if (kind === 'read') return READ_ATTEMPT_MS * 2 ** attempt;
  return channel.isReady ? Number.POSITIVE_INFINITY : CONNECT_ATTEMPT_MS;
}

/**
 * Returns the delay before a retry: zero during the first round over all endpoints, then doubling with each
 * round.
 */
function backoffMs(attempt: number, endpointCount: number): number {
  const round = Math.floor((attempt + 1) / endpointCount);
  return round === 0 ? 0 : Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** (round - 1));
}
