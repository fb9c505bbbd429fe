import { oncePer } from '@kubelab/component-base';
import { isRpcError, StatusCode, UnsentError } from '@kubelab/rpc';
import { type KubeApiClient, kubeApiClient, type KubeWatchCall } from '@kubelab/rpc/client';
import type { WatchResponse } from '@kubelab/rpc/kube-api';
import type { ClientConfig, Dialer } from '../types.ts';
import { refusalOf } from './call.ts';
import { Channel } from './channel.ts';
import { textOf, type Transport, TransportError, type WatchFrame } from './transport.ts';

export interface GrpcDeps extends Dialer {
  /**
   * The connections by URL, if several transports share them. Closing one transport closes its connection.
   */
  readonly connections?: Map<string, KubeApiClient> | undefined;
}

/** The API server accepts twice as many. The rest is for cancelled watches that it has not closed yet. */
const WATCHES_PER_STREAM = 100;

/**
 * Creates a transport for kubelab's gRPC protocol. Calls share one HTTP/2 connection, and watches share
 * streams on that connection.
 */
export function grpcTransport(
  server: string,
  config: ClientConfig,
  { dial, connections }: GrpcDeps = {},
): Transport {
  const { ca, currentCa, cert, key, serverName, token } = config;
  const identity = cert === undefined || key === undefined ? {} : { cert, key };
  const common = { ...identity, ...(serverName === undefined ? {} : { serverName }) };
  const trusting = oncePer((current: Buffer) => ({ ...common, ca: current }));
  const tls =
    ca === undefined
      ? undefined
      : { ...common, ca, ...(currentCa && { current: () => trusting(currentCa()) }) };
  const authorizationNow = async () => {
    const fresh = config.freshToken === undefined ? token : await config.freshToken();
    return fresh === undefined ? undefined : `Bearer ${fresh}`;
  };
  const client = connections?.get(server) ?? dial?.(server) ?? kubeApiClient(server, { tls });
  connections?.set(server, client);
  let streams: WatchStream[] = [];

  return {
    async call(request, timeoutMs, signal) {
      try {
        return await client.call(request, { authorization: await authorizationNow(), timeoutMs, signal });
      } catch (error) {
        throw lossOf(server, error);
      }
    },
    async *watch(path, query, signal) {
      const authorization = await authorizationNow();
      if (signal.aborted) return;

      // The server authenticates each watch with the token that opened its stream, so a new token needs a
      // new stream.
      for (const stream of streams) if (stream.authorization !== authorization) stream.retire();
      streams = streams.filter(({ isOver }) => !isOver);
      let stream = streams.find(({ isRetired, size }) => !isRetired && size < WATCHES_PER_STREAM);
      if (stream === undefined) streams.push((stream = new WatchStream(client, authorization)));

      yield* stream.watch(path, query, signal);
    },
    close() {
      for (const stream of streams) stream.cancel();
      client.close();
    },
  };
}

/** A bidirectional gRPC stream that multiplexes watches by ID. */
class WatchStream {
  isOver = false;
  isRetired = false;
  readonly authorization: string | undefined;
  readonly #server: string;
  readonly #call: KubeWatchCall;
  readonly #watches = new Map<number, Channel<WatchFrame>>();
  #lastId = 0;

  constructor(client: KubeApiClient, authorization: string | undefined) {
    this.authorization = authorization;
    this.#server = client.url;
    this.#call = client.watch({ authorization });
    this.#call.on('data', (message: WatchResponse) => this.#receive(message));
    this.#call.on('error', (error) => this.#endAll(lossOf(this.#server, error)));
    this.#call.on('end', () =>
      this.#endAll(new TransportError(this.#server, 'watch stream ended', { maybeSent: true })),
    );
  }

  get size(): number {
    return this.#watches.size;
  }

  async *watch(path: string, query: string, signal: AbortSignal): AsyncGenerator<WatchFrame> {
    if (signal.aborted) return;
    const id = ++this.#lastId;
    const frames = new Channel<WatchFrame>();
    const onAbort = () => frames.end();
    signal.addEventListener('abort', onAbort, { once: true });
    this.#watches.set(id, frames);
    this.#call.write({ start: { id, path, query } });
    try {
      yield* frames;
    } finally {
      signal.removeEventListener('abort', onAbort);
      // If the client ended the watch, tell the server to cancel it.
      if (this.#watches.delete(id) && !this.isOver) this.#call.write({ cancel: id });
      this.#closeIfDrained();
    }
  }

  /** Takes no more watches, and closes the stream when its last watch has ended. */
  retire(): void {
    this.isRetired = true;
    this.#closeIfDrained();
  }

  #closeIfDrained(): void {
    if (!this.isRetired || this.isOver || this.size > 0) return;
    this.isOver = true;
    this.cancel();
  }

  cancel(): void {
    this.#call.cancel();
  }

  #receive({ id, type, object }: WatchResponse): void {
    const frames = this.#watches.get(id);
    // An event may arrive after the watch was cancelled.
    if (frames === undefined) return;
    if (type === 'CLOSED') {
      this.#watches.delete(id);
      frames.end(object.length === 0 ? undefined : refusalOf(500, object));
      return;
    }
    frames.push({ type, object: JSON.parse(textOf(object)) as unknown } as WatchFrame);
  }

  #endAll(error: TransportError): void {
    this.isOver = true;
    for (const frames of this.#watches.values()) frames.end(error);
    this.#watches.clear();
  }
}

function lossOf(server: string, error: unknown): TransportError {
  if (!isRpcError(error)) throw error;
  const { details } = error;
  const timedOut = error.code === StatusCode.DEADLINE_EXCEEDED;
  const maybeSent = timedOut || !(error instanceof UnsentError);
  return new TransportError(server, details, { maybeSent, timedOut, cause: error });
}
