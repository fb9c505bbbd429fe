import { Duplex, type Readable } from 'node:stream';
import { type CallOptions, Metadata as GrpcMetadata, type ServiceError } from '@grpc/grpc-js';
import { isTuned, must, realClock } from '@kubelab/component-base';
import { BATCHED_BYTES_MAX } from './batch-stream.ts';
import { Connection } from './connection.ts';
import type { ChannelOptions } from './grpc-js-client.ts';
import type { ServiceDefinition } from './proto.ts';
import { REFUSED, RpcError, StatusCode, UnsentError } from './status.ts';

/** A call's custom headers. */
export type Metadata = Readonly<Record<string, string>>;

export interface UnaryOptions {
  readonly metadata?: Metadata | GrpcMetadata | undefined;
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Emits `data` for each response, and `end` after the last one. If the call fails or is cancelled, `error` is
 * emitted before `end`.
 */
export type AnswerStream<Res> = { read(size?: number): Res | null; cancel(): void } & Readable;
export type CallStream<Req, Res> = { write(message: Req): boolean } & AnswerStream<Res> & Duplex;

/** A gRPC client for a single server. It connects on demand when a call is made. */
export class Channel {
  readonly url: string;
  readonly #options: ChannelOptions;
  #connection: Connection | undefined;
  #isClosed = false;

  constructor(url: string, options: ChannelOptions = {}) {
    this.url = url;
    this.#options = options;
  }

  async unary<Res>(
    service: ServiceDefinition,
    rpc: string,
    request: object,
    options: UnaryOptions = {},
  ): Promise<Res> {
    const { path, requestSerialize, responseDeserialize } = must(service[rpc], rpc);
    if (options.signal?.aborted === true) throw new RpcError(StatusCode.CANCELLED, 'Cancelled on client');
    const bytes = requestSerialize(request);
    const send = () =>
      new Promise<Res>((resolve, reject) => {
        const connection = this.#connect();
        const call = connection.client.makeUnaryRequest(
          path,
          () => bytes,
          responseDeserialize,
          request,
          metadataOf(options),
          deadlineOf(options),
          (error, response) => {
            stopListening();
            if (error === null) resolve(response as Res);
            else reject(connection.errorOf(call, error));
          },
        );
        connection.add(call);
        const stopListening = cancelOnAbort(call, options);
      });
    try {
      return await send();
    } catch (error) {
      if (error instanceof UnsentError && error.details === REFUSED && !this.#isClosed) return send();
      throw error;
    }
  }

  /**
   * Like `unary`, but meant for frequent calls with small responses. To save CPU, these calls share one
   * stream if the server supports batching.
   */
  async batched<Res>(
    service: ServiceDefinition,
    rpc: string,
    request: object,
    options: UnaryOptions & { readonly metadata: Metadata },
  ): Promise<Res> {
    const { metadata, timeoutMs, signal } = options;
    const batches = isTuned && signal?.aborted !== true ? this.#connection?.batches() : undefined;
    if (batches === undefined || timeoutMs === undefined) return this.unary(service, rpc, request, options);
    const { path, requestSerialize, responseDeserialize } = must(service[rpc], rpc);
    const message = requestSerialize(request);
    const size = Object.values(metadata).reduce((bytes, value) => bytes + value.length, message.length);
    if (size > BATCHED_BYTES_MAX) return this.unary(service, rpc, request, options);
    const response = await batches.call({ path, message, metadata, timeoutMs: Math.ceil(timeoutMs) }, signal);
    return responseDeserialize(response) as Res;
  }

  serverStream<Res>(
    service: ServiceDefinition,
    rpc: string,
    request: object,
    options: UnaryOptions | GrpcMetadata = {},
  ): AnswerStream<Res> {
    const given = options instanceof GrpcMetadata ? { metadata: options } : options;
    return this.bidi<object, Res>(service, rpc, given).end(request);
  }

  /**
   * Opens a bidirectional stream. It differs from a grpc-js stream in two ways: an `RpcError` is only emitted
   * after all messages, and destroying the stream cancels the call.
   */
  bidi<Req, Res>(service: ServiceDefinition, rpc: string, options: UnaryOptions = {}): CallStream<Req, Res> {
    const { path, requestSerialize, responseDeserialize } = must(service[rpc], rpc);
    const connection = this.#connect();
    const call = connection.client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadataOf(options),
      deadlineOf(options),
    );
    connection.add(call);
    const messages = new Duplex({
      objectMode: true,
      read: () => void call.resume(),
      write: (request: object, _encoding, done) =>
        void (call.write(request) ? done() : call.once('drain', done)),
      final: (done) => void call.end(() => done()),
      destroy(error, done) {
        cancelCall(call);
        done(error);
      },
    });
    let failure: RpcError | undefined;
    call.on('data', (message) => messages.push(message) || call.pause());
    call.on('error', (error: ServiceError) => (failure = connection.errorOf(call, error)));
    call.once('status', cancelOnAbort(call, options));
    call.once('status', () => {
      // Drain the buffered messages. Each `read()` emits a `data` event.
      while (call.read() !== null);
      messages.push(null);
      // Emit the error instead of destroying the stream, which would drop the messages that have not been
      // read yet.
      if (failure !== undefined && !messages.destroyed) messages.emit('error', failure);
    });
    return Object.assign(messages, { cancel: () => cancelCall(call) });
  }

  /** Uses a bidirectional stream as a call: sends one request and resolves to the first response. */
  exchange<Res>(
    service: ServiceDefinition,
    rpc: string,
    request: object,
    options: UnaryOptions = {},
  ): Promise<Res> {
    const stream = this.serverStream<Res>(service, rpc, request, options);
    return new Promise((resolve, reject) => {
      stream.once('data', (answer: Res) => {
        resolve(answer);
        stream.cancel();
      });
      stream.on('error', reject);
      stream.on('end', () => reject(new RpcError(StatusCode.UNAVAILABLE, 'stream ended without a response')));
    });
  }

  /** True while connected. Otherwise, a call waits until the connection is established or fails. */
  get isReady(): boolean {
    return this.#connection?.isReady === true;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  #connect(): Connection {
    if (this.#isClosed) throw new Error('the channel has been closed');
    if (this.#connection === undefined || this.#connection.isOver)
      this.#connection = new Connection(this.url, this.#options, this.#connection?.failure);
    return this.#connection;
  }
}

function metadataOf({ metadata = {} }: UnaryOptions): GrpcMetadata {
  return metadata instanceof GrpcMetadata ? metadata : GrpcMetadata.fromHttp2Headers(metadata);
}

function deadlineOf({ timeoutMs }: UnaryOptions): CallOptions {
  return timeoutMs === undefined ? {} : { deadline: realClock.now() + Math.ceil(timeoutMs) };
}

/**
 * Cancels the call now and again in the next event loop iteration. grpc-js leaves the stream open if a call
 * is started and cancelled in the same iteration.
 */
function cancelCall(call: { cancel(): void }): void {
  call.cancel();
  setImmediate(() => call.cancel());
}

/** Cancels the call when `signal` is aborted. Returns a function that removes the abort listener. */
function cancelOnAbort(call: { cancel(): void }, { signal }: UnaryOptions): () => void {
  const cancel = () => cancelCall(call);
  if (signal?.aborted === true) cancel();
  signal?.addEventListener('abort', cancel);
  return () => signal?.removeEventListener('abort', cancel);
}
