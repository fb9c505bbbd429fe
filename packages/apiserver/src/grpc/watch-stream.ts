import { errors } from '@kubelab/api';
import { type Clock, errorMessage, logFailure, type Logger } from '@kubelab/component-base';
import { EMPTY_BYTES, type KubeWatchStream } from '@kubelab/rpc';
import type { WatchRequest } from '@kubelab/rpc/kube-api';
import { wholeBody } from '../core/large-body.ts';
import type { Pipeline } from '../pipeline.ts';
import type { ApiRequest, WatchResponse } from '../request/messages.ts';
import { errorBody } from '../respond/body.ts';
import { pumpWatch } from '../respond/pump-watch.ts';

const WATCHES_PER_STREAM_MAX = 200;

interface Deps {
  readonly stream: KubeWatchStream;
  readonly pipeline: Pipeline;
  readonly clock: Clock;
  readonly log: Logger;
  readonly requestFor: (path: string, query: URLSearchParams, signal: AbortSignal) => ApiRequest;
}

/**
 * Serves the watches on one gRPC stream. Each watch reads its events in batches, and waits while the stream
 * is full.
 */
export class WatchStreamServer {
  readonly #deps: Deps;
  readonly #open = new Map<number, AbortController>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Resolves when the client has disconnected, or when it has half-closed the stream and every watch has
   * ended.
   */
  async serve(): Promise<void> {
    this.#deps.stream.onMessage((request) => this.#take(request));
    await this.#deps.stream.ended;
    for (const watch of this.#open.values()) watch.abort(new Error('the client has disconnected'));
  }

  #take({ start, cancel }: WatchRequest): void {
    if (start !== undefined && start !== null) {
      if (this.#open.has(start.id) || this.#open.size >= WATCHES_PER_STREAM_MAX) {
        const refusal = errorBody(
          errors.badRequest(
            `watch ${start.id} cannot be opened: its id is in use, or there are too many watches on this stream`,
          ),
        );
        this.#deps.stream.write({ id: start.id, type: 'CLOSED', object: refusal.body });
        return;
      }
      const gone = new AbortController();
      this.#open.set(start.id, gone);
      void this.#run(start, gone.signal);
    } else if (cancel !== undefined && cancel !== null) {
      this.#open.get(cancel)?.abort(new Error('cancelled by the client'));
    }
  }

  async #run(start: { id: number; path: string; query: string }, signal: AbortSignal): Promise<void> {
    const query = new URLSearchParams(start.query);
    query.set('watch', 'true');
    let last: Uint8Array = EMPTY_BYTES;
    try {
      const response = await this.#deps.pipeline.handle(this.#deps.requestFor(start.path, query, signal));
      if (response.kind === 'watch') await this.#pump(start.id, response, signal);
      else if (response.kind === 'body') last = wholeBody(response.body);
    } catch (error) {
      logFailure(this.#deps.log, 'the watch was interrupted', error, { path: start.path });
      last = errorBody(errors.internalError(errorMessage(error))).body;
    }
    this.#open.delete(start.id);
    this.#deps.stream.write({ id: start.id, type: 'CLOSED', object: last });
  }

  #pump(id: number, response: WatchResponse, signal: AbortSignal): Promise<void> {
    return pumpWatch(response, { clock: this.#deps.clock, signal }, async (batch) => {
      let hasRoom = true;
      for (const event of batch) {
        hasRoom = this.#deps.stream.write({ id, type: event.type, object: response.encoder.object(event) });
      }
      if (!hasRoom && !signal.aborted) await this.#deps.stream.drained();
    });
  }
}
