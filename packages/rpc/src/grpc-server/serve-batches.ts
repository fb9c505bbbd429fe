import type { X509Certificate } from 'node:crypto';
import { realClock, TIMER_MS_MAX } from '@kubelab/component-base';
import type { BatchRequest, BatchResponse } from '../batch.ts';
import type { CallInfo, ServerStream } from '../handlers.ts';
import { REFUSED, RpcError, rpcErrorFrom, StatusCode } from '../status.ts';
import { FRAME_PREFIX_BYTES } from '../wire.ts';
import { deadlineExceeded, decode } from './call.ts';
import type { Methods } from './methods.ts';

export type BatchesStream = ServerStream<
  { readonly calls: readonly BatchRequest[]; readonly expired: readonly number[] },
  Partial<BatchResponse>
>;

/**
 * Passes each call on the stream to its unary handler. Resolves when the client has half-closed the stream
 * and has all responses.
 */
export async function serveBatches(
  stream: BatchesStream,
  methods: Methods,
  isStopping: () => boolean,
): Promise<void> {
  const running = new Map<BatchedCall, Promise<void>>();
  stream.signal.addEventListener('abort', () => {
    for (const call of running.keys()) call.abort(stream.signal.reason);
  });
  stream.write({ id: 0 });
  for await (const { calls, expired } of stream) {
    if (expired.length > 0) {
      const ids = new Set(expired);
      for (const call of running.keys()) if (ids.has(call.id)) call.abort(deadlineExceeded());
    }
    // Apply backpressure: send no further responses until the client has read the earlier ones.
    await stream.drained();
    if (stream.isOver) return;
    for (const request of calls) {
      const call = new BatchedCall(stream, request);
      const answered = responseTo(request, call).then((response) => {
        running.delete(call);
        call.finish();
        stream.write(response);
      });
      running.set(call, answered);
    }
  }
  await Promise.all(running.values());

  async function responseTo(request: BatchRequest, call: CallInfo): Promise<Partial<BatchResponse>> {
    const { id, path, message } = request;
    try {
      // Reject the call during shutdown. As after a GOAWAY, the client can safely retry it on another server.
      if (isStopping()) throw new RpcError(StatusCode.UNAVAILABLE, REFUSED);
      const method = methods.find(path);
      if (method.kind !== 'unary') throw new RpcError(StatusCode.UNIMPLEMENTED, `${path} is not a unary RPC`);
      const response = await method.handler(decode(method, message, 'error unmarshalling request:'), call);
      return { id, message: method.frame(response).subarray(FRAME_PREFIX_BYTES) };
    } catch (error) {
      const { code, details } = rpcErrorFrom(error);
      return { id, code, details };
    }
  }
}

/**
 * One call on the stream. It has the identity of the stream's connection, and its own metadata and deadline.
 */
class BatchedCall implements CallInfo {
  readonly id: number;
  readonly path: string;
  readonly deadlineMs: number;
  readonly clientCommonName: string | undefined;
  readonly clientCertificate: X509Certificate | undefined;
  readonly peer: string;
  readonly #stream: CallInfo;
  readonly #metadata: BatchRequest['metadata'];
  readonly #gone = new AbortController();
  readonly #timer: NodeJS.Timeout;

  constructor(stream: CallInfo, { id, path, timeoutMs, metadata }: BatchRequest) {
    this.id = id;
    this.path = path;
    this.deadlineMs = realClock.monotonic() + timeoutMs;
    this.clientCommonName = stream.clientCommonName;
    this.clientCertificate = stream.clientCertificate;
    this.peer = stream.peer;
    this.#stream = stream;
    this.#metadata = metadata;
    this.#timer = setTimeout(() => this.abort(deadlineExceeded()), Math.min(timeoutMs, TIMER_MS_MAX));
  }

  get signal(): AbortSignal {
    return this.#gone.signal;
  }

  header(name: string): string | undefined {
    return Object.hasOwn(this.#metadata, name) ? this.#metadata[name] : this.#stream.header(name);
  }

  headers(): Iterable<readonly [string, string]> {
    return new Map([...this.#stream.headers(), ...Object.entries(this.#metadata)]);
  }

  abort(reason: unknown): void {
    this.finish();
    this.#gone.abort(reason);
  }

  finish(): void {
    clearTimeout(this.#timer);
  }
}
