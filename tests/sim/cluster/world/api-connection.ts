/** Stands in for gRPC between the real client transport and the API server's real service. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter, setMaxListeners } from 'node:events';
import { type CallInfo, type KubeWatchStream, RpcError, StatusCode, UnsentError } from '@kubelab/rpc';
import type { KubeApiClient, KubeWatchCall } from '@kubelab/rpc/client';
import type { CallRequest, CallResponse, WatchRequest, WatchResponse } from '@kubelab/rpc/kube-api';
import type { KubeApiService } from '../../../../packages/apiserver/src/grpc/listener.ts';
import { type Network, Pipe } from './network.ts';
import type { Run } from './world.ts';

/** The request that an API server is handling. It tells the checks and the faults who caused a write. */
export interface Caller {
  readonly client: string;
  /** The controller that sent the request, if any. */
  readonly controller: string | undefined;
  readonly request: CallRequest;
  readonly connection: Connection;
  readonly sentMs: number;
  /** The status code, once the client has it. It is 504 if the client has given up. */
  code?: number;
  /** If set, the client gets no response, and times out. */
  losesResponse?: boolean;
}

export const callers = new AsyncLocalStorage<Caller>();

interface Listener {
  readonly run: Run;
  readonly service: KubeApiService;
}

interface Watch {
  readonly resource: string;
  readonly pipe: Pipe;
  readonly events: EventEmitter;
  /** The deletions that the server has sent and the client has not received. */
  deletionsOnTheWay: number;
}

/** The defaults of the gRPC client. */
const KEEPALIVE_MS = 10_000;
const KEEPALIVE_TIMEOUT_MS = 5000;
const EXPIRED = Buffer.from(
  JSON.stringify({ kind: 'Status', code: 410, reason: 'Expired', message: 'too old resource version' }),
);

export class ApiNetwork {
  /** The API servers by URL. */
  readonly listeners = new Map<string, Listener>();
  readonly connections = new Set<Connection>();
  /** These see each request before the API server does. The request waits if one returns a promise. */
  readonly interceptors = new Set<(caller: Caller) => Promise<unknown> | undefined>();
  readonly network: Network;

  constructor(network: Network) {
    this.network = network;
  }

  /** Returns a client that connects on demand. */
  dial(run: Run, url: string): KubeApiClient {
    let connection: Connection | undefined;
    const connect = () => {
      if (connection?.isOpen === true) return connection;
      const listener = this.listeners.get(url);
      return (connection = listener?.run.isAlive === true ? new Connection(this, run, listener) : undefined);
    };
    const refuse = async (): Promise<never> => {
      await run.clock.sleep(this.network.latencyMs());
      throw new UnsentError(StatusCode.UNAVAILABLE, 'connection refused');
    };
    return {
      url,
      call: (request, { timeoutMs = Infinity } = {}) =>
        connect()?.call(request as CallRequest, timeoutMs) ?? refuse(),
      watch() {
        const events = new EventEmitter();
        const write = connect()?.watch(events);
        if (write === undefined) refuse().catch((error: unknown) => events.emit('error', error));
        const cancel = () => connection?.close('cancelled');
        return Object.assign(events, { write: write ?? (() => false), cancel }) as unknown as KubeWatchCall;
      },
      close: () => connection?.close('the client was closed'),
    };
  }
}

/**
 * TCP loses a response only with its connection, which the client notices long before a write's time limit.
 */
const LOSS_NOTICED_MS = 10_000;

export class Connection {
  readonly client: Run;
  isOpen = true;
  readonly #api: ApiNetwork;
  readonly #server: Listener;
  readonly #up: Pipe;
  readonly #down: Pipe;
  readonly #gone = new AbortController();
  readonly #info: CallInfo;
  readonly #onClose = new Set<(error: Error) => void>();
  /** Each watch has its own pipe, because Kubernetes promises no order between two watches. */
  readonly #watches = new Map<number, Watch>();

  constructor(api: ApiNetwork, client: Run, server: Listener) {
    this.client = client;
    this.#api = api;
    this.#server = server;
    this.#up = new Pipe(api.network, client, server.run);
    this.#down = new Pipe(api.network, server.run, client);
    const { signal } = this.#gone;
    setMaxListeners(0, signal);
    this.#info = {
      path: '',
      peer: client.node,
      signal,
      header: () => undefined,
      headers: () => [],
      clientCommonName: undefined,
      clientCertificate: undefined,
      deadlineMs: undefined,
    };
    api.connections.add(this);
    client.onExit.add(() => this.close('the client has exited'));
    server.run.onExit.add(() => this.reset());
    this.#keepAlive();
  }

  call(request: CallRequest, timeoutMs: number): Promise<CallResponse> {
    const { promise, resolve, reject } = Promise.withResolvers<CallResponse>();
    const timeOut = () => reject(new RpcError(StatusCode.DEADLINE_EXCEEDED, 'deadline exceeded'));
    const timer = this.client.clock.setTimer(timeoutMs, timeOut);
    this.#onClose.add(reject);
    const controller = /"by":"([^"]+)"/.exec(request.trace ?? '')?.[1];
    const sentMs = this.client.clock.monotonic();
    const caller: Caller = { client: this.client.node, controller, request, connection: this, sentMs };
    promise.then(
      ({ code }) => (caller.code = code),
      () => (caller.code = 504),
    );
    const serve = async () => {
      const response = await this.#server.service.call(request, this.#info);
      if (caller.losesResponse === true) return void this.client.clock.setTimer(LOSS_NOTICED_MS, timeOut);
      this.#down.send(() => {
        timer.cancel();
        this.#onClose.delete(reject);
        resolve(response);
      });
    };
    const arrive = () => void callers.run(caller, serve);
    this.#up.send(() => {
      const waits = [...this.#api.interceptors].flatMap((intercept) => intercept(caller) ?? []);
      if (waits.length === 0) arrive();
      else void Promise.all(waits).then(() => this.#server.run.clock.setTimer(0, arrive));
    });
    return promise;
  }

  /** Opens the stream of watches. Responses are emitted on `events`. Returns the function that sends. */
  watch(events: EventEmitter): (request: WatchRequest) => void {
    let receive: ((request: WatchRequest) => void) | undefined;
    const stream = {
      ...this.#info,
      ended: new Promise((resolve) => this.#gone.signal.addEventListener('abort', resolve)),
      onMessage: (listener: typeof receive) => (receive = listener),
      write: (response: WatchResponse) => {
        const watch = this.#watches.get(response.id);
        if (watch === undefined) return true;
        const deletions = response.type === 'DELETED' ? 1 : 0;
        watch.deletionsOnTheWay += deletions;
        watch.pipe.send(() => {
          watch.deletionsOnTheWay -= deletions;
          events.emit('data', response);
        });
        return true;
      },
    };
    this.#onClose.add((error) => events.emit('error', error));
    this.#up.send(() => void this.#server.service.watch(stream as unknown as KubeWatchStream));
    return (request) => {
      if (request.start !== undefined) {
        const resource = request.start.path.split('/').at(-1) ?? '';
        const pipe = new Pipe(this.#api.network, this.#server.run, this.client, resource);
        this.#watches.set(request.start.id, { resource, pipe, events, deletionsOnTheWay: 0 });
      }
      this.#up.send(() => receive?.(request));
    };
  }

  /**
   * Ends the watches of a resource with 410 Gone. The client never sees the events that are still delayed.
   * Calls `onHiddenDeletion` if one of those is a deletion, which the client must then work out from a new
   * list.
   */
  expire(resource: string, onHiddenDeletion?: () => void): void {
    for (const [id, watch] of this.#watches)
      if (watch.resource === resource)
        this.#down.send(() => {
          if (watch.deletionsOnTheWay > 0) onHiddenDeletion?.();
          watch.events.emit('data', { id, type: 'ERROR', object: EXPIRED });
        });
  }

  reset(): void {
    this.#down.sendFromKernel(() => this.close('connection reset by peer'));
  }

  close(why: string): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#api.connections.delete(this);
    this.#up.sendFromKernel(() => this.#gone.abort(new Error(why)));
    if (!this.client.isAlive) return;
    for (const listener of this.#onClose) listener(new RpcError(StatusCode.UNAVAILABLE, why));
  }

  #keepAlive(): void {
    const { clock } = this.client;
    clock.setTimer(KEEPALIVE_MS, () => {
      if (!this.isOpen) return;
      const timer = clock.setTimer(KEEPALIVE_TIMEOUT_MS, () => this.close('keepalive timed out'));
      this.#up.send(() => this.#down.send(() => timer.cancel()));
      this.#keepAlive();
    });
  }
}
