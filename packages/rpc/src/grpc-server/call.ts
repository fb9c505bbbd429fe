import type { X509Certificate } from 'node:crypto';
import type { ServerHttp2Stream } from 'node:http2';
import { realClock, TIMER_MS_MAX } from '@kubelab/component-base';
import type { CallInfo } from '../handlers.ts';
import { RpcError, rpcErrorFrom, StatusCode } from '../status.ts';
import { Answer, OK_TRAILERS } from './answer.ts';
import type { Connection } from './connection.ts';
import { timeoutMsOf, trailersOf } from './headers.ts';
import { MessageReader, type MessageReceiver } from './message-reader.ts';
import type { Method } from './methods.ts';

/** The base class for all kinds of calls. It represents one RPC on its HTTP/2 stream. */
export abstract class Call<M extends Method> implements CallInfo, MessageReceiver {
  readonly path: string;
  readonly deadlineMs: number | undefined;
  protected readonly method: M;
  protected readonly stream: ServerHttp2Stream;
  protected readonly answer: Answer;
  readonly #rawHeaders: readonly string[];
  protected readonly connection: Connection;
  readonly #reader: MessageReader;
  readonly #deadlineTimer: NodeJS.Timeout | undefined;
  #gone: AbortController | undefined;
  #isClosed = false;

  /** Throws an `RpcError` if the headers are not acceptable. */
  constructor(connection: Connection, stream: ServerHttp2Stream, rawHeaders: readonly string[], method: M) {
    this.path = method.path;
    this.method = method;
    this.stream = stream;
    this.#rawHeaders = rawHeaders;
    this.connection = connection;
    this.answer = new Answer(stream, connection, () => this.drainedNow());
    this.#reader = new MessageReader(
      connection.options.receiveBytesMax,
      encodingOf(this.header('grpc-encoding')),
    );
    const timeoutMs = timeoutMsOf(this.header('grpc-timeout'));
    if (timeoutMs !== undefined) {
      if (timeoutMs <= 0) throw deadlineExceeded();
      this.deadlineMs = realClock.monotonic() + timeoutMs;
      const delayMs = Math.min(timeoutMs, TIMER_MS_MAX);
      this.#deadlineTimer = setTimeout(() => this.#cutOff(deadlineExceeded()), delayMs);
    }
  }

  /** Starts to read from the client. */
  begin(): void {
    this.stream.on('data', (piece: Buffer) => this.#data(piece));
    this.stream.on('end', () => this.#end());
    this.stream.on('close', () => this.#closed());
  }

  // ---- CallInfo ----

  header(name: string): string | undefined {
    const raw = this.#rawHeaders;
    for (let i = 0; i < raw.length; i += 2) if (raw[i] === name) return raw[i + 1];
    return undefined;
  }

  *headers(): Iterable<readonly [string, string]> {
    const seen = new Set<string>();
    for (let i = 0; i < this.#rawHeaders.length; i += 2) {
      const name = this.#rawHeaders[i] ?? '';
      if (name.startsWith(':') || seen.has(name)) continue;
      seen.add(name);
      yield [name, this.#rawHeaders[i + 1] ?? ''];
    }
  }

  get clientCertificate(): X509Certificate | undefined {
    return this.connection.identity.certificate;
  }

  get clientCommonName(): string | undefined {
    return this.connection.identity.commonName;
  }

  get peer(): string {
    return this.connection.identity.peer;
  }

  get signal(): AbortSignal {
    if (this.#gone === undefined) {
      this.#gone = new AbortController();
      if (this.#isClosed) this.#gone.abort(new Error('the client has disconnected'));
    }
    return this.#gone.signal;
  }

  /** True once the client can no longer receive a response. */
  get isOver(): boolean {
    return this.#isClosed || this.answer.isEnded;
  }

  // ---- implemented by each kind of call ----

  /** Handles a message from the client. An error thrown here or in `halfClosed` becomes the call's status. */
  abstract message(bytes: Uint8Array): void;
  /** Called when the client has half-closed the stream. */
  protected abstract halfClosed(): void;
  /**
   * Called when the call is aborted before its handler finishes, for example because the client disconnected.
   */
  protected cutOff(_reason: Error): void {}
  /** Called when the client has read more or has disconnected. */
  protected drainedNow(): void {}

  /** Called when the handler has finished. */
  protected succeed(): void {
    if (!this.isOver) this.answer.end(OK_TRAILERS);
  }

  /** Converts `error` to a gRPC status, and ends the call with that status. */
  protected fail(error: unknown): void {
    if (!this.isOver) this.answer.end(trailersOf(rpcErrorFrom(error)));
  }

  // ---- the stream ----

  #data(piece: Buffer): void {
    if (this.isOver) return;
    try {
      this.#reader.push(piece, this);
    } catch (error) {
      this.#cutOff(rpcErrorFrom(error));
    }
  }

  #end(): void {
    // Node.js also emits 'end' when a stream is reset, before it emits 'close'. That is not a half-close, so
    // ignore it.
    if (this.isOver || this.stream.closed) return;
    try {
      if (this.#reader.isPartial) throw new RpcError(StatusCode.UNKNOWN, 'unexpected EOF');
      this.halfClosed();
    } catch (error) {
      this.#cutOff(rpcErrorFrom(error));
    }
  }

  #closed(): void {
    clearTimeout(this.#deadlineTimer);
    if (!this.answer.isEnded) this.#cutOff(new RpcError(StatusCode.CANCELLED, 'the client has disconnected'));
    this.#isClosed = true;
    this.answer.closed();
    this.connection.callClosed();
    this.drainedNow();
  }

  #cutOff(reason: RpcError): void {
    this.fail(reason);
    this.#gone?.abort(reason);
    this.cutOff(reason);
  }
}

export function deadlineExceeded(): RpcError {
  return new RpcError(StatusCode.DEADLINE_EXCEEDED, 'context deadline exceeded');
}

/** Validates the `grpc-encoding` header. Throws an `RpcError` for an unsupported encoding. */
function encodingOf(header: string | undefined): string | undefined {
  if (header === undefined || header === 'identity' || header === 'gzip') return header;
  const text = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(header)}`;
  throw new RpcError(StatusCode.UNIMPLEMENTED, text);
}

/** Decodes a message. Bytes that are not a valid message end the call with grpc-go's error text. */
export function decode(method: Method, bytes: Uint8Array, what: string): unknown {
  try {
    return method.decode(bytes as Buffer);
  } catch (error) {
    // protobufjs throws a RangeError for a message that ends too early.
    const reason = error instanceof RangeError ? 'unexpected EOF' : String(error);
    throw new RpcError(StatusCode.INTERNAL, `grpc: ${what} ${reason}`);
  }
}
