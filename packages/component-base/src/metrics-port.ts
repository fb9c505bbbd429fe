/** Serves metrics for processes that have no API client. Components that have one use `serveSecurely`. */
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server } from 'node:https';
import { text } from 'node:stream/consumers';
import { errorMessage } from './errors.ts';
import type { Flags, FlagSpecs } from './flags.ts';
import { IDLE_CONNECTION, sendText } from './http.ts';
import type { Logger } from './log.ts';
import { type Metrics, METRICS_CONTENT_TYPE } from './metrics.ts';
import { collectBuildInfo } from './process-metrics.ts';
import { lookupOnce } from './shared-lookup.ts';
import { servePort } from './tcp.ts';

export const metricsPortFlags = {
  'metrics-bind-address': {
    type: 'string',
    description: 'host:port on which metrics are served over HTTPS; by default they are not served',
  },
  'metrics-access-servers': {
    type: 'list',
    default: [],
    description: 'URLs of the API servers that decide whether a token may read the metrics',
  },
} as const satisfies FlagSpecs;

export interface MetricsPortOptions {
  readonly flags: Flags<typeof metricsPortFlags>;
  /**
   * `ca` is the path of the API servers' CA certificate. `cert` and `key` are the paths of the metrics port's
   * serving certificate and key.
   */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * Loads `node:https` on the first connection, because most labs are never scraped and the module takes memory
 * in every process.
 */
const https = () => process.getBuiltinModule('node:https');

const ANSWER_MS = 5_000;
const REVIEW = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

/**
 * Serves `/metrics` to users that the API server authorizes. The authorization check uses the caller's token,
 * so this process needs no credentials of its own. Resolves with a function that closes the port.
 */
export async function serveMetricsPort(options: MetricsPortOptions): Promise<() => void> {
  const { flags, log, metrics } = options;
  const [, host, port] = /^(.+):(\d+)$/.exec(flags['metrics-bind-address'] ?? '') ?? [];
  if (host === undefined) return () => undefined;
  metrics.onScrape(collectBuildInfo);
  let secure: Server | undefined;
  const close = await servePort({ port: Number(port), host }, (socket) => {
    secure ??= secureServer();
    secure.emit('connection', socket);
  });
  log.info('serving metrics', { address: host, port: Number(port) });
  return close;

  function secureServer(): Server {
    const pair = { cert: readFileSync(options.cert), key: readFileSync(options.key) };
    return https().createServer({ ...pair, ...IDLE_CONNECTION, minVersion: 'TLSv1.2' }, (asked, response) => {
      answer(asked, response).catch((error: unknown) => sendText(response, 500, `${errorMessage(error)}\n`));
    });
  }

  async function answer({ url = '/', headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = url.split('?')[0] ?? '/';
    if (/^\/(healthz|livez|readyz)$/.test(path)) return sendText(response, 200, 'ok');
    const code = await accessCode(headers.authorization, path);
    if (code !== 200) return sendText(response, code, code === 401 ? 'Unauthorized\n' : 'Forbidden\n');
    if (path !== '/metrics') return sendText(response, 404, '404 page not found\n');
    sendText(response, 200, await metrics.text(), METRICS_CONTENT_TYPE);
  }

  /**
   * Asks an API server whether the caller may access `path`, and returns 200, 401 or 403. Throws if no API
   * server responds.
   */
  async function accessCode(authorization: string | undefined, path: string): Promise<number> {
    if (authorization === undefined) return 401;
    let failure: unknown = new Error('no API server is known');
    for (const address of flags['metrics-access-servers']) {
      try {
        return await review(new URL(REVIEW, address), authorization, path);
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  async function review(url: URL, authorization: string, path: string): Promise<number> {
    const spec = { nonResourceAttributes: { path, verb: 'get' } };
    const headers = { authorization, 'content-type': 'application/json' };
    const connection = {
      ca: readFileSync(options.ca),
      servername: 'kubernetes',
      agent: false,
      lookup: lookupOnce,
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const asked = https().request(url, { ...connection, method: 'POST', headers, timeout: ANSWER_MS });
      asked.once('timeout', () => asked.destroy(new Error(`${url.host} is not responding`)));
      asked.once('response', resolve).on('error', reject);
      asked.end(
        JSON.stringify({ apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec }),
      );
    });
    const body = await text(response);
    if (response.statusCode !== 201) return response.statusCode === 401 ? 401 : 403;
    const { status } = JSON.parse(body) as { readonly status?: { readonly allowed?: boolean } };
    return status?.allowed === true ? 200 : 403;
  }
}
