import { type Call, type Client, connectivityState, type ServiceError } from '@grpc/grpc-js';
import { BatchStream } from './batch-stream.ts';
import { type ChannelOptions, grpcJsClient } from './grpc-js-client.ts';
import { inPlainWords, REFUSED, RpcError, rpcErrorFrom, StatusCode, UnsentError } from './status.ts';

const CONNECT_TIMEOUT_MS = 20_000;
/**
 * How long a call waits for a connection if the previous connection attempt failed. When this time is up, the
 * call fails, but the current connection attempt continues.
 */
const RETRY_WAIT_MS = 250;

const CLOSED = 'Channel closed before call started';

/**
 * Wraps a grpc-js client that makes only one connection attempt. The automatic reconnection of grpc-js is not
 * used, because it rejects calls during its backoff even if the server is back, and because its errors do not
 * say whether a call was sent.
 */
export class Connection {
  readonly client: Client;
  /** Why the server is unreachable; undefined if it was reached, or while that is unknown. */
  failure: string | undefined;
  /** True if the connection accepts no more calls. */
  isOver = false;
  readonly #socket = new AbortController();
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #waiting = new Set<Call>();
  readonly #rejected = new WeakMap<Call, string>();
  #hasConnected = false;
  #batches: BatchStream | undefined;

  constructor(url: string, options: ChannelOptions, lastFailure: string | undefined) {
    this.client = grpcJsClient(url, options, this.#socket.signal);
    if (lastFailure !== undefined)
      this.#timers.push(setTimeout(() => this.#rejectWaiting(lastFailure), RETRY_WAIT_MS).unref());
    this.#timers.push(setTimeout(() => this.close('connect ETIMEDOUT'), CONNECT_TIMEOUT_MS).unref());
    this.#followState();
  }

  get isReady(): boolean {
    return this.#hasConnected && !this.isOver;
  }

  /**
   * Returns the stream for batched calls, or undefined until the server has confirmed that stream. The first
   * call after the connection is established opens the stream.
   */
  batches(): BatchStream | undefined {
    if (!this.isReady) return undefined;
    this.#batches ??= new BatchStream(this.client);
    return this.#batches.isOpen ? this.#batches : undefined;
  }

  /** Must be called with each call that was started on `client`. */
  add(call: Call): void {
    if (this.#hasConnected) return;
    this.#waiting.add(call);
    if (this.failure === undefined) return;
    // Defer the rejection to the next event loop iteration, to work around a grpc-js quirk. If a call is
    // started and cancelled in the same iteration, grpc-js reports it as cancelled but still sends it once
    // connected.
    setImmediate(() => {
      if (this.failure !== undefined) this.#rejectWaiting(this.failure);
    });
  }

  /**
   * Converts the error of a call. The result is an `UnsentError` if the server cannot have received the call.
   */
  errorOf(call: Call, error: ServiceError): RpcError {
    const { code, details } = rpcErrorFrom(error);
    const rejection = this.#rejected.get(call);
    if (rejection !== undefined) return new UnsentError(StatusCode.UNAVAILABLE, rejection);
    this.#waiting.delete(call);
    if (!this.#hasConnected && code === StatusCode.UNAVAILABLE) {
      this.failure = details.replace(/\.? Resolution note: $/, '');
      return new UnsentError(code, this.failure);
    }
    const isUnsent = this.#hasConnected
      ? code === StatusCode.UNAVAILABLE && (details === REFUSED || details === CLOSED)
      : code === StatusCode.DEADLINE_EXCEEDED;
    return new (isUnsent ? UnsentError : RpcError)(code, inPlainWords(details));
  }

  /** Closes the connection. Calls that were already sent keep running until they finish. */
  close(why = 'the channel has been closed'): void {
    this.isOver = true;
    this.#timers.forEach(clearTimeout);
    if (!this.#hasConnected) this.#rejectWaiting(this.failure ?? `No connection established: ${why}`);
    this.#batches?.close();
    this.client.close();
    if (!this.#hasConnected) this.#socket.abort();
  }

  #followState(): void {
    if (this.isOver) return;
    const channel = this.client.getChannel();
    const state = channel.getConnectivityState(false);
    if (state === connectivityState.READY) {
      this.#hasConnected = true;
      this.failure = undefined;
      this.#timers.forEach(clearTimeout);
      this.#waiting.clear();
    } else if (this.#hasConnected || state === connectivityState.TRANSIENT_FAILURE) {
      this.isOver = true;
      // Let grpc-js fail the waiting calls first, so that they get its error message.
      this.#waiting.clear();
      setImmediate(() => this.close('the attempt failed'));
      return;
    }
    channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, () => this.#followState());
  }

  #rejectWaiting(why: string): void {
    this.failure = why;
    for (const call of this.#waiting) {
      this.#rejected.set(call, why);
      call.cancel();
    }
    this.#waiting.clear();
  }
}
