import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Duplex } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { builtInContainer } from '@kubelab/api/pods';
import { errorMessage, listen, logFailure, runHealthChecks } from '@kubelab/component-base';
import { HEADER_BYTES_MAX, IDLE_CONNECTION, rejectMalformedRequest } from '@kubelab/component-base/http';
import { acceptPortForward, refuseUpgrade } from '@kubelab/streams';
import type { KubeletContext } from '../context.ts';
import type { PodListing } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';
import type { KubeletFlags } from '../flags.ts';
import { HttpError } from '../http-error.ts';
import { Attacher } from './attach.ts';
import type { Authorizer } from './authorizer.ts';
import { checkpoint } from './checkpoint.ts';
import { dialPod, dialPodIp } from './dial-pod.ts';
import { isWholeLog, logQuery, runForLog, sendLog } from './logs.ts';
import type { MetricsEndpoints } from './metrics/endpoints.ts';
import { type NodeLogPlaces, serveNodeLogs } from './node-logs.ts';
import { serveRemoteCommand } from './remote-command.ts';
import { podSockets } from './sockets.ts';

export interface KubeletServerOptions extends Pick<KubeletContext, 'runtime' | 'clock' | 'log'> {
  readonly flags: Pick<KubeletFlags, 'address' | 'port' | 'client-ca-file'>;
  readonly certFile: string;
  readonly keyFile: string;
  readonly metrics: MetricsEndpoints;
  readonly nodeLogs: NodeLogPlaces;
  /** Shown as `/configz`. */
  readonly configuration: Readonly<Record<string, unknown>>;
  /** The health checks that `/healthz` runs. */
  readonly checks: Readonly<Record<string, () => boolean>>;
  readonly authorizer: Authorizer;
  /** Undefined if the feature gate `ContainerCheckpoint` is off. */
  readonly checkpointDir?: string | undefined;
  pods(): readonly PodObject[];
  find(namespace: string, name: string): PodObject | undefined;
  podIps(pod: PodObject): readonly string[];
}

interface Endpoints extends KubeletServerOptions {
  readonly attacher: Attacher;
  readonly startedMs: number;
}

/**
 * Starts the kubelet's HTTPS server, which serves logs, exec, attach, pods and stats. Every request goes
 * through authorization.
 */
export async function startServer(options: KubeletServerOptions): Promise<Server> {
  const first = certificates(options);
  const server = createServer({
    ...first,
    ...IDLE_CONNECTION,
    // Allow large headers, because an exec request carries its command in the URL.
    maxHeaderSize: HEADER_BYTES_MAX,
    requestCert: true,
    // Accept clients without a certificate, because they may send a token, which the authorizer checks.
    rejectUnauthorized: false,
    minVersion: 'TLSv1.2',
  });
  const endpoints = {
    ...options,
    attacher: new Attacher(options.runtime, options.clock),
    startedMs: options.clock.now(),
  };
  server.on('request', (request, response) => void serve(endpoints, request, response));
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', () => socket.destroy());
    void upgrade(endpoints, request, socket, head);
  });
  server.on('clientError', rejectMalformedRequest);
  server.on('tlsClientError', (err) => options.log.debug('TLS handshake failed', { err }));
  reloadOnChange(server, options, first);
  await listen(server, { port: options.flags.port, host: options.flags.address });
  return server;
}

function certificates({ certFile, keyFile, flags }: KubeletServerOptions) {
  return {
    cert: readFileSync(certFile),
    key: readFileSync(keyFile),
    ca: readFileSync(flags['client-ca-file']),
  };
}

/**
 * Picks up new certificates without a restart, by rereading the files on each new connection. Reading them
 * costs less than the TLS handshake does, and avoids using inotify.
 */
function reloadOnChange(server: Server, options: KubeletServerOptions, first: object): void {
  let last = first;
  server.prependListener('connection', () => {
    try {
      const current = certificates(options);
      if (isDeepStrictEqual(current, last)) return;
      last = current;
      server.setSecureContext(current);
      options.log.info('serving certificates reloaded');
    } catch (err) {
      options.log.warn('failed to reload the serving certificates', { err });
    }
  });
}

async function serve(options: Endpoints, request: IncomingMessage, response: ServerResponse): Promise<void> {
  try {
    const url = URL.parse(request.url ?? '/', 'https://kubelet');
    if (url === null) throw new HttpError(400, '400 Bad Request');
    options.metrics.countRequest(request.method, url.pathname);
    await options.authorizer.authorize(request);
    await route(options, request.method, url, response);
  } catch (error) {
    const code = error instanceof HttpError ? error.status : 500;
    if (code === 500) logFailure(options.log, 'request failed', error, { path: request.url?.split('?')[0] });
    if (response.headersSent) response.destroy();
    else sendText(response, code, errorMessage(error));
  }
}

async function route(
  options: Endpoints,
  method: string | undefined,
  url: URL,
  response: ServerResponse,
): Promise<void> {
  const { runtime, attacher, checkpointDir } = options;
  const [what, namespace, podName, container] = pathOf(url);
  if (what === 'healthz') {
    const { code, text } = runHealthChecks(options.checks, url, options.metrics.health);
    sendText(response, code, text);
  } else if (what === 'pods') {
    sendJson(response, podList(options.pods()));
  } else if (what === 'runningpods') {
    sendJson(response, podList(runningPods(await runtime.listPods())));
  } else if (what === 'sockets') {
    sendJson(response, await podSockets(runtime, podOf(options, namespace, podName)));
  } else if (what === 'configz') {
    sendJson(response, { kubeletconfig: options.configuration });
  } else if (what === 'stats' && namespace === 'summary') {
    sendJson(response, await options.metrics.summary());
  } else if (what === 'metrics' || what === 'flagz' || what === 'statusz') {
    await serveDebugPage(options, what, namespace, response);
  } else if (what === 'checkpoint' && checkpointDir !== undefined) {
    allowOnly(method, 'POST');
    const pod = podOf(options, namespace, podName);
    const path = await checkpoint({ ...options, checkpointDir }, pod, container ?? '', url.searchParams);
    sendJson(response, { items: [path] });
  } else if (what === 'logs') {
    allowOnly(method, 'GET', 'HEAD', 'POST');
    await serveNodeLogs(options.nodeLogs, url, response);
  } else if (what === 'containerLogs') {
    const pod = podOf(options, namespace, podName);
    const query = logQuery(url.searchParams, options.clock.now());
    const run = await runForLog(runtime, pod, container ?? '', query.previous);
    const sentBytes = await sendLog(runtime, run, query, response);
    if (isWholeLog(query)) attacher.logWasRead(run.id, sentBytes);
  } else if (what === 'exec' || what === 'attach' || what === 'portForward') {
    throw new HttpError(400, 'Upgrade request required');
  } else {
    throw new HttpError(404, '404 page not found');
  }
}

async function serveDebugPage(
  options: Endpoints,
  what: string,
  below: string | undefined,
  response: ServerResponse,
): Promise<void> {
  const { debugPage, headersOf } = await import('@kubelab/component-base/debug-pages');
  const metrics = options.metrics.registry(below);
  const component = {
    ...options,
    name: 'kubelet',
    nowMs: options.clock.now(),
    paths: ['/configz', '/healthz'],
  };
  const page =
    metrics && (await debugPage({ ...component, metrics }, `/${what}`, response.req.headers.accept));
  if (page === undefined) throw new HttpError(404, '404 page not found');
  response.writeHead(page.code, headersOf(page)).end(page.body);
}

async function upgrade(
  options: Endpoints,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): Promise<void> {
  try {
    options.metrics.countRequest(request.method, request.url?.split('?')[0]);
    await options.authorizer.authorize(request);
    const url = new URL(request.url ?? '/', 'https://kubelet');
    const [what, namespace, podName, container = ''] = pathOf(url);
    if (what === 'portForward') {
      const pod = podOf(options, namespace, podName);
      // `podIP` is kubelab's own parameter. A simulated pod's address is not reachable, so its runtime
      // rejects the connection instead. The built-in ingress controller listens on the pod's address, but not
      // on its `localhost`.
      const fallback = builtInContainer(pod) === 'controller' ? '' : null;
      const ip = options.runtime.isHollow ? null : (url.searchParams.get('podIP') ?? fallback);
      const dial = (port: number) =>
        ip === null ? dialPod(options.runtime, pod, port) : dialPodIp(options.podIps(pod), ip, port);
      await acceptPortForward(request, socket, head, { ports: url.searchParams.getAll('port'), dial });
      return;
    }
    if (what !== 'exec' && what !== 'attach') throw new HttpError(404, '404 page not found');
    const pod = podOf(options, namespace, podName);
    const command = { what, pod, container, query: url.searchParams } as const;
    await serveRemoteCommand(options, command, request, socket, head);
  } catch (error) {
    refuseUpgrade(socket, error instanceof HttpError ? error.status : 500, errorMessage(error));
  }
}

function allowOnly(method: string | undefined, ...allowed: readonly string[]): void {
  if (!allowed.includes(method ?? '')) throw new HttpError(405, '405: Method Not Allowed');
}

function podList(items: readonly object[]): object {
  return { kind: 'PodList', apiVersion: 'v1', metadata: {}, items };
}

/** Lists the runtime's running pods, with only the fields that the runtime knows. */
function runningPods({ sandboxes, containers }: PodListing): object[] {
  return sandboxes
    .filter(({ isReady }) => isReady)
    .map(({ id, pod: { name, namespace, uid } }) => ({
      metadata: { name, namespace, uid, creationTimestamp: null },
      spec: {
        containers: containers
          .filter(({ sandboxId, state }) => sandboxId === id && state === 'running')
          .map(({ name: container, image }) => ({ name: container, image, resources: {} })),
      },
      status: {},
    }));
}

function pathOf(url: URL): string[] {
  return url.pathname.split('/').slice(1).map(decodeURIComponent);
}

/**
 * Looks up the pod for a `{namespace}/{pod}` path. Upstream also accepts a UID after the name, but clients do
 * not send one.
 */
function podOf(options: KubeletServerOptions, namespace = '', name = ''): PodObject {
  const pod = options.find(namespace, name);
  if (pod === undefined) throw new HttpError(404, `pod "${name}" not found`);
  return pod;
}

function sendText(response: ServerResponse, code: number, text: string): void {
  response.writeHead(code, { 'Content-Type': 'text/plain; charset=utf-8' });
  response.end(text);
}

function sendJson(response: ServerResponse, body: unknown): void {
  response.writeHead(200, { 'Content-Type': 'application/json' });
  response.end(JSON.stringify(body));
}
