import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  constants,
  type IncomingHttpHeaders,
} from 'node:http2';
import { unescape } from 'node:querystring';
import { errorMessage, realClock, type Timer } from '@kubelab/component-base';
import { CONTENT_TYPE } from '../grpc-server/headers.ts';
import { MessageReader, type MessageReceiver } from '../grpc-server/message-reader.ts';
import { RpcError, rpcErrorFrom, StatusCode, UnsentError } from '../status.ts';

/** The headers of a call that are not gRPC's own. */
export type Metadata = Readonly<Record<string, string>>;

export interface UnaryOptions {
  readonly metadata?: Metadata | undefined;
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface CallReceiver extends MessageReceiver {
  /** Called once, after the last message. There is no error if the status is OK. */
  end(error: RpcError | undefined): void;
}

/** The connection that carries a call. */
export interface Carrier {
  readonly authority: string;
  /** Tells that the server has sent something. */
  heard(): void;
  release(call: ClientCall): void;
}

/** gRPC's codes for the answers of servers and proxies that do not speak gRPC. */
const CODE_OF_HTTP: Readonly<Record<number, StatusCode>> = {
  400: StatusCode.INTERNAL,
  401: StatusCode.UNAUTHENTICATED,
  403: StatusCode.PERMISSION_DENIED,
  404: StatusCode.UNIMPLEMENTED,
  429: StatusCode.UNAVAILABLE,
  502: StatusCode.UNAVAILABLE,
  503: StatusCode.UNAVAILABLE,
  504: StatusCode.UNAVAILABLE,
};

/** The text for a call that came too late for a connection that the server is closing. */
export const REFUSED = 'Stream refused by server';

/** The header of a deadline has at most eight digits. */
const TIMEOUT_MS_MAX = 99_999_999;

/** One call as its client sees it: an HTTP/2 stream that begins when the connection is there, and ends with a status. */
export class ClientCall {
  readonly #path: string;
  readonly #options: UnaryOptions;
  readonly #receiver: CallReceiver;
  readonly #carrier: Carrier;
  readonly #startMs = realClock.monotonic();
  readonly #timer: Timer | undefined;
  #stream: ClientHttp2Stream | undefined;
  #waiting: ((stream: ClientHttp2Stream) => void)[] = [];
  #isOver = false;

  constructor(path: string, options: UnaryOptions, receiver: CallReceiver, carrier: Carrier) {
    this.#path = path;
    this.#options = options;
    this.#receiver = receiver;
    this.#carrier = carrier;
    const { timeoutMs = Number.POSITIVE_INFINITY, signal } = options;
    if (timeoutMs <= TIMEOUT_MS_MAX)
      this.#timer = realClock.setTimer(timeoutMs, () => {
        const Failure = this.#stream === undefined ? UnsentError : RpcError;
        this.fail(
          new Failure(StatusCode.DEADLINE_EXCEEDED, `Deadline exceeded after ${Math.round(timeoutMs)} ms`),
        );
      });
    signal?.addEventListener('abort', this.cancel);
  }

  readonly cancel = (): void => this.fail(new RpcError(StatusCode.CANCELLED, 'Cancelled on client'));

  /** Runs `use` as soon as the call has its stream, and never if the call is over. */
  withStream(use: (stream: ClientHttp2Stream) => void): void {
    if (this.#isOver) return;
    if (this.#stream === undefined) this.#waiting.push(use);
    else use(this.#stream);
  }

  open(session: ClientHttp2Session): void {
    const leftMs = (this.#options.timeoutMs ?? 0) - (realClock.monotonic() - this.#startMs);
    try {
      this.#stream = session.request({
        ...this.#options.metadata,
        ':method': 'POST',
        ':authority': this.#carrier.authority,
        ':path': this.#path,
        'content-type': CONTENT_TYPE,
        te: 'trailers',
        'user-agent': 'kubelab',
        'grpc-timeout': this.#timer === undefined ? undefined : `${Math.max(1, Math.ceil(leftMs))}m`,
      });
    } catch (error) {
      return this.fail(new RpcError(StatusCode.INTERNAL, errorMessage(error), { cause: error }));
    }
    this.#listen(this.#stream, session);
    for (const use of this.#waiting.splice(0)) this.withStream(use);
  }

  /** Ends the call from this side. The receiver is told later, so that it need not expect that while it starts or cancels the call. */
  fail(error: RpcError): void {
    if (!this.#finish()) return;
    this.#stream?.close(constants.NGHTTP2_CANCEL);
    process.nextTick(() => this.#receiver.end(error));
  }

  #listen(stream: ClientHttp2Stream, session: ClientHttp2Session): void {
    const reader = new MessageReader(Number.POSITIVE_INFINITY, undefined);
    let status: RpcError | 'ok' | undefined;
    const end = (isWhole: boolean): void => {
      if (!this.#finish()) return;
      if (!stream.writableEnded) stream.close(constants.NGHTTP2_CANCEL);
      if (status === 'ok' && isWhole) this.#receiver.end(undefined);
      else this.#receiver.end(status instanceof RpcError ? status : lossOf(stream, session));
    };
    stream.on('response', (headers) => {
      this.#carrier.heard();
      status = statusOf(headers);
      const { ':status': http = 0 } = headers;
      if (status === undefined && http !== 200)
        this.fail(
          new RpcError(CODE_OF_HTTP[http] ?? StatusCode.UNKNOWN, `Received HTTP status code ${http}`),
        );
    });
    stream.on('data', (piece: Buffer) => {
      this.#carrier.heard();
      // Messages are handed on after the reading, so that a fault of the receiver is not taken for one of the server.
      const messages: Uint8Array[] = [];
      try {
        reader.push(piece, { message: (bytes) => messages.push(bytes) });
      } catch (error) {
        this.fail(rpcErrorFrom(error));
      }
      for (const bytes of messages) if (!this.#isOver) this.#receiver.message(bytes);
    });
    stream.on('trailers', (trailers: IncomingHttpHeaders) => (status = statusOf(trailers)));
    stream.on('end', () => end(!reader.isPartial));
    stream.on('close', () => end(false));
    stream.on('error', (error: NodeJS.ErrnoException) => {
      // A connection has two billion ids for its streams. For all other errors `close` follows.
      if (error.code === 'ERR_HTTP2_OUT_OF_STREAMS') session.close();
    });
  }

  /** Returns false if the call was over already. */
  #finish(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#timer?.cancel();
    this.#options.signal?.removeEventListener('abort', this.cancel);
    this.#carrier.release(this);
    return true;
  }
}

function statusOf({ 'grpc-status': code, 'grpc-message': message = '' }: IncomingHttpHeaders) {
  if (code === undefined) return undefined;
  if (code === '0') return 'ok';
  return new RpcError(Number(code) || StatusCode.UNKNOWN, unescape(String(message)));
}

/** Why a stream has ended without a status. */
function lossOf({ rstCode }: ClientHttp2Stream, session: ClientHttp2Session): RpcError {
  if (rstCode === constants.NGHTTP2_REFUSED_STREAM) return new UnsentError(StatusCode.UNAVAILABLE, REFUSED);
  if (session.destroyed) return new RpcError(StatusCode.UNAVAILABLE, 'Connection dropped');
  if (rstCode === constants.NGHTTP2_CANCEL) return new RpcError(StatusCode.CANCELLED, 'Call cancelled');
  return new RpcError(StatusCode.INTERNAL, `Received RST_STREAM with code ${rstCode}`);
}
