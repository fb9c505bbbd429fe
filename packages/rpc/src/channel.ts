import { Duplex, type Readable } from 'node:stream';
import { errorMessage, must } from '@kubelab/component-base';
import { type CallReceiver, type ClientCall, REFUSED, type UnaryOptions } from './grpc-client/call.ts';
import { type ChannelOptions, ClientConnection } from './grpc-client/connection.ts';
import { frameOf } from './grpc-server/message-reader.ts';
import type { MethodDefinition, ServiceDefinition } from './proto.ts';
import { RpcError, StatusCode, UnsentError } from './status.ts';

/** Emits `data` for each answer, and `end` after the last one. If the call fails or is cancelled, `error` comes before that. */
export type AnswerStream<Res> = { read(size?: number): Res | null; cancel(): void } & Readable;
export type CallStream<Req, Res> = { write(message: Req): boolean } & AnswerStream<Res> & Duplex;

/** The calls to one server. A call makes a new connection if there is none. */
export class Channel {
  readonly url: string;
  readonly #options: ChannelOptions;
  #connection: ClientConnection | undefined;
  #isClosed = false;

  constructor(url: string, options: ChannelOptions = {}) {
    this.url = url;
    this.#options = options;
  }

  unary<Res>(
    service: ServiceDefinition,
    rpc: string,
    request: object,
    options: UnaryOptions = {},
  ): Promise<Res> {
    const method = must(service[rpc], rpc);
    return new Promise((resolve, reject) => {
      const frame = frameOf(method.requestSerialize(request));
      const send = (isFirst: boolean): void => {
        let answer: Uint8Array | undefined;
        const call = this.#start(method, options, {
          message: (bytes) => (answer = bytes),
          end: (error) => {
            const isRefused = error instanceof UnsentError && error.details === REFUSED;
            if (isRefused && isFirst && !this.#isClosed) return send(false);
            const result = error ?? decoded(method, answer);
            if (result instanceof RpcError) reject(result);
            else resolve(result as Res);
          },
        });
        call.withStream((stream) => stream.end(frame));
      };
      send(true);
    });
  }

  serverStream<Res>(
    service: ServiceDefinition,
    rpc: string,
    request: object,
    options: UnaryOptions = {},
  ): AnswerStream<Res> {
    return this.bidi<object, Res>(service, rpc, options).end(request);
  }

  bidi<Req, Res>(service: ServiceDefinition, rpc: string, options: UnaryOptions = {}): CallStream<Req, Res> {
    const method = must(service[rpc], rpc);
    const call = this.#start(method, options, {
      message(bytes) {
        const answer = decoded(method, bytes);
        if (answer instanceof RpcError) call.fail(answer);
        else if (!messages.push(answer)) call.withStream((stream) => stream.pause());
      },
      end(error) {
        messages.push(null);
        // Destroying the stream would drop the answers that were not read yet.
        if (error !== undefined && !messages.destroyed) messages.emit('error', error);
      },
    });
    const messages = new Duplex({
      objectMode: true,
      read: () => call.withStream((stream) => stream.resume()),
      write(request: object, _encoding, done) {
        const frame = frameOf(method.requestSerialize(request));
        call.withStream((stream) => (stream.write(frame) ? done() : stream.once('drain', done)));
      },
      final: (done) => call.withStream((stream) => stream.end(() => done())),
      destroy(error, done) {
        call.cancel();
        done(error);
      },
    });
    return Object.assign(messages, { cancel: call.cancel });
  }

  /** Uses a bidirectional stream as a call: sends one request and resolves to the first answer. */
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
      stream.on('end', () => reject(new RpcError(StatusCode.UNAVAILABLE, 'stream ended without an answer')));
    });
  }

  /** True while connected. A call made at another time waits until the connection is there or has failed. */
  get isReady(): boolean {
    return this.#connection?.isReady === true;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  #start({ path }: MethodDefinition, options: UnaryOptions, receiver: CallReceiver): ClientCall {
    if (this.#isClosed) throw new Error('the channel has been closed');
    if (this.#connection === undefined || this.#connection.isOver)
      this.#connection = new ClientConnection(this.url, this.#options, this.#connection?.failure);
    return this.#connection.start(path, options, receiver);
  }
}

/** The answer, or the error that it is. */
function decoded(method: MethodDefinition, bytes: Uint8Array | undefined): unknown {
  if (bytes === undefined) return new RpcError(StatusCode.INTERNAL, 'No message received');
  try {
    return method.responseDeserialize(bytes);
  } catch (error) {
    return new RpcError(StatusCode.INTERNAL, `Response message parsing error: ${errorMessage(error)}`);
  }
}
