import { isDeepStrictEqual } from 'node:util';
import {
  apiErrorFrom,
  errors,
  isStatus,
  type KubeList,
  type KubeObject,
  type ResourceType,
} from '@kubelab/api';
import { errorMessage, must } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeApiClient } from '@kubelab/rpc/client';
import type { KubeVerb } from '@kubelab/rpc/kube-api';
import { tokenBucket } from './rate-limit.ts';
import { listQuery, queryString, resourcePath } from './requests.ts';
import { Origin } from './trace.ts';
import { awaitServer } from './transport/await-server.ts';
import { callServers } from './transport/call.ts';
import type { GrpcDeps } from './transport/grpc.ts';
import { MOVED, type Server, Servers } from './transport/servers.ts';
import { keepSpread } from './transport/spread.ts';
import { textOf, type Transport, TransportError } from './transport/transport.ts';
import type {
  ClientConfig,
  KubeClient,
  ListOptions,
  PatchType,
  RuntimeDeps,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from './types.ts';

const CALL_TIMEOUT_MS = 10_000;
const LIST_TIMEOUT_MS = 30_000;
/** The timeout for `/readyz`. A server that takes longer is too busy to accept more clients. */
const READY_TIMEOUT_MS = 2_000;
const CLOSED = 'the client was closed';
const NO_BODY = new Uint8Array(0);
const FIELD_MANAGER_MAX = 128;
/**
 * Matches the paths for which API servers do not trace writes: Events, Leases and token requests (which are
 * never stored).
 */
const UNTRACED =
  /^\/api\/v1\/namespaces\/[^/]+\/(events|serviceaccounts\/[^/]+\/token)\b|^\/apis\/coordination\./;

const PATCH_CONTENT_TYPE: Readonly<Record<PatchType, string>> = {
  strategic: 'application/strategic-merge-patch+json',
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
};

/**
 * Creates a client for a list of API servers. Each URL starts with `https://` (REST) or `grpcs://` (gRPC).
 * The client stays with one server until that server fails. `transport/call.ts` decides which calls are
 * retried, and `transport/servers.ts` chooses the next server. No connection is opened before the first call.
 */
export function createClient(config: ClientConfig, deps: RuntimeDeps): KubeClient {
  return clientOn({ servers: new Servers(config.servers, deps.clock, deps.random) }, config, deps);
}

/** The clients of a process that acts under several identities. */
export interface ClientGroup {
  /** The client with the process's own credentials. */
  readonly own: KubeClient;
  /** Creates a client that authenticates with a token. These clients must be closed together. */
  withToken(token: Pick<ClientConfig, 'freshToken' | 'onUnauthorized'>): KubeClient;
}

/**
 * Creates clients that leave a failed server together, as soon as one of them notices the failure. The
 * clients with tokens also share their gRPC connections, because each connection costs memory and pings.
 */
export function createClientGroup(config: ClientConfig, deps: RuntimeDeps): ClientGroup {
  const servers = new Servers(config.servers, deps.clock, deps.random);
  const connections = new Map<string, KubeApiClient>();
  const anonymous = {
    ...config,
    cert: undefined,
    key: undefined,
    freshCertificate: undefined,
    token: undefined,
    headers: undefined,
    awaitsServer: undefined,
  };
  return {
    own: clientOn({ servers }, config, deps),
    withToken: (token) => clientOn({ servers, connections }, { ...anonymous, ...token }, deps),
  };
}

interface Shared {
  readonly servers: Servers;
  readonly connections?: Map<string, KubeApiClient>;
}

function clientOn({ servers, connections }: Shared, config: ClientConfig, deps: RuntimeDeps): KubeClient {
  const { clock, log } = deps;
  const transports = new Map<string, Promise<Transport>>();
  let runningCalls = 0;
  let hasEnded = false;
  let identity: Pick<ClientConfig, 'cert' | 'key'> = { cert: config.cert, key: config.key };
  // The source of tokens may be down. That must be an API error, because watches take any other for a bug.
  const freshToken =
    config.freshToken &&
    (async () =>
      config.freshToken?.().catch((error: unknown) => {
        throw errors.serviceUnavailable(errorMessage(error));
      }));
  const fieldManager = config.userAgent.split('/')[0]?.slice(0, FIELD_MANAGER_MAX);
  const reserveToken = config.rateLimit && tokenBucket(config.rateLimit, clock);
  let closing = new AbortController();
  const spreading = new AbortController();
  let serverStart: Promise<void> | undefined;
  if (config.spreads === true && servers.count > 1)
    void keepSpread(servers, isReady, deps, spreading.signal, closeOthers);

  return {
    get: (type, ref, options = {}) =>
      call('get', resourcePath(type, { ...ref, subresource: options.subresource }), {
        query: { resourceVersion: options.resourceVersion },
        timeoutMs: options.timeoutMs,
      }),
    async list<T extends KubeObject>(type: ResourceType<T>, options: ListOptions = {}) {
      const path = resourcePath(type, { namespace: options.namespace });
      const list = await call<KubeList<T>>('list', path, {
        query: listQuery(options),
        timeoutMs: LIST_TIMEOUT_MS,
      });
      // The server omits `kind` from list items. Add it, so that every object that this client returns has
      // one.
      for (const item of (list.items ??= [])) nameKind(type, item);
      return list;
    },
    create(type, object, options = {}) {
      const { namespace } = object.metadata;
      const name = options.subresource === undefined ? undefined : object.metadata.name;
      const path = resourcePath(type, { namespace, name, subresource: options.subresource });
      const { timeoutMs } = options;
      return call('create', path, { query: writeQuery(options), body: withKind(type, object), timeoutMs });
    },
    update(type, object, options = {}) {
      const { name, namespace } = object.metadata;
      const path = resourcePath(type, { namespace, name, subresource: options.subresource });
      const { timeoutMs } = options;
      return call('update', path, { query: writeQuery(options), body: withKind(type, object), timeoutMs });
    },
    updateStatus(type, object) {
      return this.update(type, object, { subresource: 'status' });
    },
    patch(type, ref, patch, options = {}) {
      const contentType = PATCH_CONTENT_TYPE[options.type ?? 'strategic'];
      const path = resourcePath(type, { ...ref, subresource: options.subresource });
      const { timeoutMs } = options;
      const query = { ...writeQuery(options), force: options.force };
      return call('patch', path, { query, body: patch, contentType, timeoutMs });
    },
    async delete(type, ref, options = {}) {
      const body = { kind: 'DeleteOptions', apiVersion: 'v1', ...options };
      await call('delete', resourcePath(type, ref), { body });
    },
    async deleteCollection(type, options = {}) {
      const path = resourcePath(type, { namespace: options.namespace });
      await call('deletecollection', path, { query: listQuery(options) });
    },
    createSubresource: (type, ref, subresource, body) =>
      call('create', resourcePath(type, { ...ref, subresource }), { body }),
    watch,
    raw(verb, pathAndQuery, body) {
      const [path = '', query = ''] = pathAndQuery.split('?');
      return call(verb, path, { rawQuery: query, body });
    },
    close({ isFinal = false } = {}) {
      closing.abort(new Error(CLOSED));
      closing = new AbortController();
      hasEnded ||= isFinal;
      spreading.abort();
      closeTransports();
    },
  };

  async function call<R>(verb: KubeVerb, path: string, options: CallOptions = {}): Promise<R> {
    const body = options.body === undefined ? NO_BODY : Buffer.from(JSON.stringify(options.body));
    const query = options.rawQuery ?? queryString(options.query ?? {});
    const contentType = options.contentType ?? (body.length > 0 ? 'application/json' : '');
    const closed = closing.signal;
    // Prevent retries after `close`, because a retry would open a connection that is never closed.
    const unlessClosed: typeof transportTo = (server) =>
      closed.aborted ? Promise.reject(new Error(CLOSED)) : transportTo(server);
    const send = (trace?: string) =>
      callServers(
        { servers, clock, log: deps.log, metrics: deps.metrics, transportTo: unlessClosed },
        { verb, path, query, contentType, body, trace },
        options.timeoutMs ?? CALL_TIMEOUT_MS,
        options.timeoutMs === undefined,
      );
    const origin = verb === 'get' || verb === 'list' || UNTRACED.test(path) ? undefined : Origin.current();
    const waitMs = path.startsWith('/apis/coordination.') ? 0 : (reserveToken?.() ?? 0);
    if (waitMs > 0) await clock.sleep(waitMs, closed);
    if (config.awaitsServer === true && deps.dial === undefined)
      await (serverStart ??= awaitServer(config.servers, closed));
    runningCalls++;
    try {
      const response = await (origin === undefined ? send() : origin.sign(path, send));
      if (config.ignoresWarnings !== true)
        for (const warning of response.warnings) log.warn('api server warning', { path, warning });
      return (response.body.length === 0 ? undefined : JSON.parse(textOf(response.body))) as R;
    } catch (error) {
      if (isStatus(error, 'Unauthorized')) await renewCredentials();
      throw error;
    } finally {
      runningCalls--;
    }
  }

  async function* watch<T extends KubeObject>(
    type: ResourceType<T>,
    options: WatchOptions = {},
  ): AsyncGenerator<WatchEvent<T>> {
    const query = queryString({
      ...listQuery(options),
      watch: true,
      allowWatchBookmarks: options.allowWatchBookmarks,
      timeoutSeconds: options.timeoutSeconds,
    });
    const { server, waitMs } = servers.pick();
    if (waitMs > 0) await clock.sleep(waitMs, options.signal).catch(harmless('the abort is handled below'));
    if (isAborted(options.signal)) return;
    const lost = server.lost.signal;
    const signal = options.signal === undefined ? lost : AbortSignal.any([options.signal, lost]);
    try {
      const path = resourcePath(type, { namespace: options.namespace });
      for await (const frame of (await transportTo(server)).watch(path, query, signal)) {
        server.heardAtMs = clock.monotonic();
        if (frame.type === 'ERROR') throw apiErrorFrom(frame.object);
        if (frame.type === 'BOOKMARK') yield bookmarkOf(frame.object);
        else yield { type: frame.type, object: nameKind(type, frame.object as T) };
      }
    } catch (error) {
      if (isStatus(error, 'Unauthorized')) await renewCredentials();
      // CLIENT-3
      const asksForRetry = isStatus(error, 'ServiceUnavailable') && error.retryAfterSeconds !== undefined;
      if (error instanceof TransportError || asksForRetry) servers.failed(server, error, lost);
      throw error;
    }
    if (lost.aborted && lost.reason !== MOVED && !isAborted(options.signal)) {
      const why = errorMessage(lost.reason).replace(`${server.url}: `, '');
      throw new TransportError(server.url, `lost contact with the server: ${why}`, {
        maybeSent: false,
        cause: lost.reason,
      });
    }
  }

  /**
   * Discards rejected credentials. A connection keeps its certificate, so a new one needs new connections.
   */
  async function renewCredentials(): Promise<void> {
    config.onUnauthorized?.();
    const fresh = await config.freshCertificate?.().catch(harmless('the caller gets the rejection'));
    if (fresh === undefined || isDeepStrictEqual(fresh, identity)) return;

    identity = fresh;
    closeTransports();
  }

  function closeTransports(): void {
    for (const transport of transports.values()) void transport.then((open) => open.close());
    transports.clear();
  }

  async function isReady(server: Server): Promise<boolean> {
    const request = { verb: 'get', path: '/readyz', query: '', contentType: '', body: NO_BODY } as const;
    try {
      return (await (await transportTo(server)).call(request, READY_TIMEOUT_MS)).code === 200;
    } catch {
      // Treat any error as not ready, so that the client keeps using its current server.
      return false;
    }
  }

  /**
   * Closes the connections to the other servers, because they take memory on both sides. Does nothing while a
   * call is running, because the call may still need its connection.
   */
  function closeOthers(kept: Server): void {
    if (runningCalls > 0 || transports.keys().every((url) => url === kept.url)) return;
    servers.moveWatchesTo(kept);
    for (const [url, transport] of transports)
      if (url !== kept.url && transports.delete(url)) void transport.then((open) => open.close());
  }

  function transportTo(server: Server): Promise<Transport> {
    if (hasEnded) return Promise.reject(new Error(CLOSED));
    let transport = transports.get(server.url);
    if (transport === undefined) {
      transport = openTransport(
        server.url,
        { ...config, ...identity, freshToken },
        { dial: deps.dial, connections },
      );
      transports.set(server.url, transport);
    }
    return transport;
  }

  function writeQuery(options: WriteOptions) {
    const dryRun = options.dryRun === true ? 'All' : undefined;
    return { dryRun, fieldManager: options.fieldManager ?? fieldManager };
  }
}

interface CallOptions {
  readonly query?: Parameters<typeof queryString>[0];
  readonly rawQuery?: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly timeoutMs?: number | undefined;
}

/**
 * Imports only the transport that the URL needs, because gRPC and HTTPS each use a few megabytes of memory.
 */
async function openTransport(url: string, config: ClientConfig, deps: GrpcDeps): Promise<Transport> {
  if (/^grpcs?:/.test(url)) return (await import('./transport/grpc.ts')).grpcTransport(url, config, deps);
  return (await import('./transport/rest.ts')).restTransport(url, config);
}

/**
 * Wraps the check in a function to avoid TypeScript's narrowing, which assumes that `signal.aborted` cannot
 * change after it has been checked.
 */
function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

function withKind<O extends object>(type: ResourceType, object: O): O & { apiVersion: string; kind: string } {
  return { ...object, apiVersion: type.apiVersion, kind: type.kind };
}

function nameKind<T extends KubeObject>(type: ResourceType<T>, object: T): T {
  object.apiVersion ??= type.apiVersion;
  object.kind ??= type.kind;
  return object;
}

function bookmarkOf(object: KubeObject): WatchEvent<never> {
  const { resourceVersion, annotations } = object.metadata;
  const version = must(resourceVersion, 'the resourceVersion of a bookmark');
  return {
    type: 'BOOKMARK',
    resourceVersion: version,
    ...(annotations === undefined ? {} : { annotations }),
  };
}
