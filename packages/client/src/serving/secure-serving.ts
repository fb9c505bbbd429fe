import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import { ConfigMap } from '@kubelab/api';
import {
  type Clock,
  collectBuildInfo,
  errorMessage,
  type Flags,
  type FlagSpecs,
  HealthMetrics,
  type Logger,
  type Metrics,
  METRICS_CONTENT_TYPE,
  runHealthChecks,
  servePort,
} from '@kubelab/component-base';
import { IDLE_CONNECTION, sendText } from '@kubelab/component-base/http';
import type { KubeClient } from '../types.ts';
import { anonymousUser, DelegatedAuth, type ReviewClients } from './delegated-auth.ts';
import { withPlainMetrics } from './plain-metrics.ts';

/** The flags for a component's own port, with upstream's names. */
export const servingFlags = (port: number) =>
  ({
    'bind-address': {
      type: 'string',
      default: '0.0.0.0',
      description: 'address to serve health and metrics on',
    },
    'secure-port': {
      type: 'number',
      default: port,
      description: 'HTTPS port for health and metrics; 0 turns it off',
    },
    'tls-cert-file': {
      type: 'string',
      description: 'serving certificate; without it a self-signed one is generated at the first request',
    },
    'tls-private-key-file': { type: 'string', description: 'key of the serving certificate' },
    'client-ca-file': {
      type: 'string',
      description: 'CA whose client certificates are accepted, in addition to tokens',
    },
  }) as const satisfies FlagSpecs;

export interface ServingOptions extends ReviewClients {
  readonly name: string;
  readonly flags: Flags<ReturnType<typeof servingFlags>>;
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  /** Named checks of `/healthz`, `/livez` and `/readyz`. */
  readonly checks?: Readonly<Record<string, () => boolean>>;
  /** Named checks that apply only to `/readyz`. */
  readonly readyChecks?: Readonly<Record<string, () => boolean>>;
  readonly metrics: Metrics;
  /** While this returns true, the port also serves `/metrics` to everyone without TLS, as CoreDNS does. */
  readonly servesPlainMetrics?: () => boolean;
}

const HEALTH = ['/healthz', '/livez', '/readyz'];

/**
 * Serves health checks to all clients, and `/metrics`, `/flagz` and `/statusz` to users whom the API server
 * allows, like upstream's scheduler and controller manager.
 * Resolves with a function that closes the port.
 */
export async function serveSecurely(options: ServingOptions): Promise<() => void> {
  const { flags, log, metrics } = options;
  metrics.onScrape(collectBuildInfo);
  if (flags['secure-port'] === 0) return () => undefined;
  const auth = new DelegatedAuth(options);
  const slis = new HealthMetrics(metrics);
  const startedMs = options.clock.now();
  let https: Promise<() => Promise<HttpsServer>> | undefined;
  // Create the TLS server, and a certificate if one is needed, when the first connection arrives. Doing it
  // earlier would slow down startup, and most processes never get a request.
  const serveTls = (socket: Socket) => {
    https ??= httpsServer(
      options,
      (request, response) => void answer({ ...options, startedMs }, auth, slis, request, response),
    );
    https
      .then((current) => current())
      .then(
        (server) => server.emit('connection', socket),
        (err: unknown) => {
          https = undefined;
          log.error('failed to set up TLS on the metrics port', { err });
          socket.destroy();
        },
      );
  };
  const { servesPlainMetrics } = options;
  const close = await servePort(
    { port: flags['secure-port'], host: flags['bind-address'] },
    servesPlainMetrics === undefined ? serveTls : withPlainMetrics(serveTls, metrics, servesPlainMetrics),
  );
  log.info('serving health and metrics', { address: flags['bind-address'], port: flags['secure-port'] });
  return close;
}

/**
 * Creates the HTTPS server. Resolves with a getter that refreshes the server's client CA and then returns the
 * server.
 */
async function httpsServer(
  { name, flags, clock, log, client, tokenClient = client, looksUpClientCa }: ServingOptions,
  serve: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<() => Promise<HttpsServer>> {
  const { 'tls-cert-file': certFile, 'tls-private-key-file': keyFile, 'client-ca-file': caFile } = flags;
  const pair =
    certFile === undefined || keyFile === undefined
      ? await selfSigned(name, clock)
      : { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const lookUp =
    caFile === undefined && looksUpClientCa ? publishedClientCa(tokenClient, clock, log) : undefined;
  // Without a CA file, pass an empty list so that no client certificate is trusted. Node's default would
  // trust the public CAs.
  let ca = caFile === undefined ? '' : readFileSync(caFile, 'utf8');
  const context = () => ({ ...pair, ca: ca === '' ? [] : ca, minVersion: 'TLSv1.2' }) as const;
  const requestCert = caFile !== undefined || lookUp !== undefined;
  const server = createHttpsServer(
    { ...context(), ...IDLE_CONNECTION, requestCert, rejectUnauthorized: false },
    serve,
  );
  return async () => {
    const current = lookUp === undefined ? ca : ((await lookUp()) ?? '');
    if (current === ca) return server;
    ca = current;
    server.setSecureContext(context());
    return server;
  };
}

async function selfSigned(name: string, clock: Clock) {
  const { createAuthority, issueCertificate } = await import('@kubelab/pki');
  const authority = await createAuthority(`${name}-ca`, clock.now());
  const wanted = { commonName: name, dnsNames: [name, 'localhost'], usages: ['server' as const] };
  return issueCertificate(authority, wanted, clock.now());
}

async function answer(
  options: ServingOptions & { readonly startedMs: number },
  auth: DelegatedAuth,
  slis: HealthMetrics,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const send = (code: number, text: string, type?: string) => sendText(response, code, text, type);
  try {
    const url = new URL(request.url ?? '/', 'https://component');
    if (HEALTH.some((path) => url.pathname === path || url.pathname.startsWith(`${path}/`))) {
      const checks = {
        ...options.checks,
        ...(url.pathname.startsWith('/readyz') && options.readyChecks),
      };
      const { code, text } = runHealthChecks(checks, url, slis);
      return send(code, text);
    }
    const isPublic = options.publicPaths?.some((path) =>
      path.endsWith('*') ? url.pathname.startsWith(path.slice(0, -1)) : url.pathname === path,
    );
    if (isPublic !== true) {
      const user =
        (await auth.identify(request)) ?? (options.allowsAnonymous ? anonymousUser(request) : undefined);
      if (user === undefined) return send(401, 'Unauthorized\n');
      const verb = (request.method ?? 'GET').toLowerCase();
      const isAllowed =
        user.groups.includes('system:masters') ||
        (await auth.mayAccess(user, { nonResourceAttributes: { path: url.pathname, verb } }));
      if (!isAllowed)
        return send(403, `Forbidden: User "${user.username}" cannot ${verb} path "${url.pathname}"\n`);
    }
    const { metrics } = options;
    const [, name] = /^\/metrics\/(\w+)$/.exec(url.pathname) ?? [];
    const page = name === 'slis' ? slis.page : metrics.findPage(name ?? '');
    if (page !== undefined) return send(200, await page.text(), METRICS_CONTENT_TYPE);

    const { debugPage, headersOf } = await import('@kubelab/component-base/debug-pages');
    const component = { ...options, nowMs: options.clock.now(), paths: HEALTH };
    const found = await debugPage(component, url.pathname, request.headers.accept);
    if (found === undefined) return send(404, '404 page not found\n');
    response.writeHead(found.code, headersOf(found)).end(found.body);
  } catch (error) {
    send(500, `${errorMessage(error)}\n`);
  }
}

const PUBLISHED = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
const CACHE_MS = 10_000;
/**
 * The maximum time to wait for the client CA, so that health checks are not blocked while the API server is
 * down.
 */
const WAIT_MS_MAX = 500;

/**
 * Returns a getter for the client CA that the API server publishes. If the CA cannot be read, the getter
 * returns the last known one.
 */
function publishedClientCa(client: KubeClient, clock: Clock, log: Logger) {
  let ca: string | undefined;
  let reading: Promise<unknown> | undefined;
  let untilMs = 0;
  return async (): Promise<string | undefined> => {
    if (clock.monotonic() >= untilMs) {
      untilMs = clock.monotonic() + CACHE_MS;
      const read = client.get(ConfigMap, PUBLISHED).then(
        ({ data }) => (ca = data?.['client-ca-file']),
        (error: unknown) => log.warn('failed to read client CA', { ...PUBLISHED, err: errorMessage(error) }),
      );
      reading = Promise.race([read, clock.sleep(WAIT_MS_MAX)]);
    }
    await reading;
    return ca;
  };
}
