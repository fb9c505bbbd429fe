/**
 * Sends the calls of a component as messages of one stream, the RPC `Calls`. An HTTP/2 stream for each call would cost client and server
 * several times the CPU (docs/adr/0057-what-a-pod-costs-the-scheduler.md).
 */
import type { CallStream } from './channel.ts';
import type { CallRequest, CallResponse, CallsRequest, CallsResponse } from './kube-api.ts';
import { RpcError, StatusCode } from './status.ts';
import type { Init } from './wire.ts';

export class SharedCalls {
  /** The credentials with which the stream was opened. They hold for all of its calls. */
  readonly authorization: string | undefined;
  isOver = false;
  readonly #stream: CallStream<Init<CallsRequest>, CallsResponse>;
  readonly #waiting = new Map<number, PromiseWithResolvers<CallResponse>>();
  #lastId = 0;

  constructor(stream: CallStream<Init<CallsRequest>, CallsResponse>, authorization: string | undefined) {
    this.authorization = authorization;
    this.#stream = stream;
    stream.on('data', ({ id, response, failure }: CallsResponse) => {
      if (response) this.#waiting.get(id)?.resolve(response);
      else this.#waiting.get(id)?.reject(new RpcError(StatusCode.UNKNOWN, failure));
    });
    stream.on('error', (error) => this.#failAll(error));
    stream.on('end', () =>
      this.#failAll(new RpcError(StatusCode.UNAVAILABLE, 'stream ended without an answer')),
    );
  }

  async call(request: Init<CallRequest>, timeoutMs: number): Promise<CallResponse> {
    // Ids have 32 bits.
    const id = (this.#lastId = (this.#lastId + 1) >>> 0);
    const answer = Promise.withResolvers<CallResponse>();
    this.#waiting.set(id, answer);
    this.#stream.write({ id, request });
    const timer = setTimeout(() => {
      answer.reject(
        new RpcError(StatusCode.DEADLINE_EXCEEDED, `Deadline exceeded after ${Math.round(timeoutMs)} ms`),
      );
      this.#stream.write({ id });
    }, timeoutMs);
    try {
      return await answer.promise;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(id);
      if (this.isOver) this.end();
    }
  }

  /** Takes no more calls. Those that are under way still get their answers. */
  end(): void {
    this.isOver = true;
    if (this.#waiting.size === 0) this.#stream.cancel();
  }

  #failAll(error: Error): void {
    this.isOver = true;
    for (const answer of this.#waiting.values()) answer.reject(error);
  }
}
