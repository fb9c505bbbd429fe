import type { Client, ClientDuplexStream, StatusObject } from '@grpc/grpc-js';
import { must } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { type BatchRequest, type BatchResponse, batchService } from './batch.ts';
import { inPlainWords, REFUSED, RpcError, StatusCode, TIMED_OUT, UnsentError } from './status.ts';

/**
 * The maximum size of a batched request. A larger request gets its own stream, so that it does not delay
 * other calls, such as a Lease renewal.
 */
export const BATCHED_BYTES_MAX = 16 * 1024;
/** Limits the calls per message, so that a message stays below any server's size limit. */
const CALLS_PER_MESSAGE_MAX = 24;

/** Sends the small unary calls of one connection on one stream. */
export class BatchStream {
  /** True once the server has confirmed the stream, until either side ends it. */
  isOpen = false;
  readonly #stream: ClientDuplexStream<unknown, unknown>;
  readonly #waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();
  readonly #unwritten = new Map<number, BatchRequest>();
  /** The ids of sent calls that have timed out or were cancelled, until the server is told. */
  readonly #expired: number[] = [];
  #isWriting = false;
  #isClosed = false;
  #lastId = 0;

  constructor(client: Client) {
    const { path, requestSerialize, responseDeserialize } = must(batchService()['Calls']);
    this.#stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.#stream.on('data', (response: BatchResponse) => this.#receive(response));
    this.#stream.on('error', harmless('the status event reports the same failure'));
    this.#stream.on('status', ({ code, details }: StatusObject) => {
      // Drain the buffered messages. Each `read()` emits a `data` event.
      while (this.#stream.read() !== null);
      this.isOpen = false;
      for (const { reject } of this.#waiting.values())
        reject(new RpcError(code || StatusCode.UNAVAILABLE, inPlainWords(details)));
    });
  }

  async call(request: Omit<BatchRequest, 'id'>, signal?: AbortSignal): Promise<Uint8Array> {
    const id = ++this.#lastId;
    const response = Promise.withResolvers<Uint8Array>();
    this.#waiting.set(id, response);
    this.#unwritten.set(id, { id, ...request });
    if (!this.#isWriting) this.#write();
    const giveUp = (code: StatusCode, details: string) => {
      response.reject(new RpcError(code, details));
      if (this.#unwritten.has(id)) return;
      this.#expired.push(id);
      if (!this.#isWriting) this.#write();
    };
    const timer = setTimeout(() => giveUp(StatusCode.DEADLINE_EXCEEDED, TIMED_OUT), request.timeoutMs);
    const cancel = () => giveUp(StatusCode.CANCELLED, 'Cancelled on client');
    signal?.addEventListener('abort', cancel);
    try {
      return await response.promise;
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
      this.#waiting.delete(id);
      this.#unwritten.delete(id);
      if (this.#isClosed) this.close();
    }
  }

  /** Stops accepting calls. Calls that have already started still receive their responses. */
  close(): void {
    this.isOpen = false;
    this.#isClosed = true;
    if (this.#waiting.size > 0) return;
    // Defer the cancellation, because grpc-js leaves a call's stream open if the call is cancelled in the
    // event loop iteration in which it started.
    setImmediate(() => this.#stream.cancel());
  }

  /**
   * Writes the queued calls to the stream. grpc-js sends one message per event loop iteration, so all calls
   * that start in the meantime are batched into the next message.
   */
  readonly #write = (): void => {
    this.#isWriting = this.#unwritten.size > 0 || this.#expired.length > 0;
    if (!this.#isWriting) return;
    if (this.#expired.length > 0) this.#stream.write({ expired: this.#expired.splice(0) });
    // Keep calls in the queue while the stream is full, so that a call that times out while waiting is never
    // sent.
    while (this.#unwritten.size > 0 && !this.#stream.writableNeedDrain) {
      const calls = this.#unwritten.values().take(CALLS_PER_MESSAGE_MAX).toArray();
      for (const { id } of calls) this.#unwritten.delete(id);
      this.#stream.write({ calls });
    }
    if (this.#stream.writableNeedDrain) this.#stream.once('drain', this.#write);
    else setImmediate(this.#write);
  };

  #receive({ id, code, details, message }: BatchResponse): void {
    if (id === 0) this.isOpen = !this.#isClosed;
    else if (code === StatusCode.OK) this.#waiting.get(id)?.resolve(message);
    else this.#waiting.get(id)?.reject(new (details === REFUSED ? UnsentError : RpcError)(code, details));
  }
}
