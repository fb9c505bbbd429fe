/** Requests to servers on the internet, which may be slow, far away or behind a proxy. */
import type { Agent, IncomingMessage, RequestOptions } from 'node:http';
import https from 'node:https';
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { getCACertificates } from 'node:tls';
import { errorMessage, hasCode } from './errors.ts';
import { http } from './http.ts';

/** The limits of Go's HTTP client. */
const CONNECT_MS = 30_000;
const REDIRECTS_MAX = 10;
/** By default, Node.js abandons each address of a server but the last after 250 ms. */
const ADDRESS_ATTEMPT_MS = 2000;
/** TCP's keep-alive probes detect a lost connection, even while a server may stay silent for minutes. */
const PROBE_AFTER_MS = 15_000;

/** A server has sent nothing for too long. */
export class SilenceError extends Error {
  /** False if not even a connection was established. */
  readonly isConnected: boolean;
  constructor(message: string, isConnected: boolean) {
    super(message);
    this.isConnected = isConnected;
  }
}

/** Includes the system's CAs, because a corporate proxy's CA is usually only in the system trust store. */
export function trustedAuthorities(): string[] {
  return [...getCACertificates(), ...getCACertificates('system')];
}

/** Adds `http://` to a proxy without a scheme, which curl and Go accept, but Node.js does not. */
export function proxyUrl(proxy = ''): string {
  const url = proxy === '' || proxy.includes('://') ? proxy : `http://${proxy}`;
  // Node.js would quote the URL, with its password.
  if (url !== '' && !URL.canParse(url)) throw new Error("the proxy's URL is invalid");
  return url;
}

/** Returns an agent for the URL's protocol. It closes idle connections by itself. */
export function createAgent({ protocol }: URL, options: https.AgentOptions): Agent {
  // An agent's own option would not apply to its connections to a proxy.
  setDefaultAutoSelectFamilyAttemptTimeout(ADDRESS_ATTEMPT_MS);
  const all = { keepAlive: true, keepAliveMsecs: PROBE_AFTER_MS, timeout: CONNECT_MS, ...options };
  return protocol === 'https:' ? new https.Agent(all) : new http.Agent(all);
}

/** Sends one request. It fails, or its body does, if the server sends nothing for `silenceMs`. */
export function send(url: URL, options: RequestOptions, silenceMs: number): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const request = (url.protocol === 'https:' ? https : http).request(url, options);

    // A socket's own timeout does not cover a proxy's handshake.
    let [isConnected, isWaiting] = [false, true];
    const stopWaiting = () => {
      isWaiting = false;
      for (const timer of [connecting, waiting]) clearTimeout(timer);
    };
    const giveUp = (afterMs: number) => {
      stopWaiting();
      reject(new SilenceError(`the request to ${url.host} timed out after ${afterMs / 1000} s`, isConnected));
      request.destroy();
    };
    const connecting = setTimeout(giveUp, CONNECT_MS, CONNECT_MS);
    const waiting = setTimeout(giveUp, silenceMs, silenceMs);
    request.once('finish', () => {
      isConnected = true;
      clearTimeout(connecting);
    });

    request.on('error', (error) => {
      // The server may have closed an idle connection while the request was on its way.
      if (isWaiting && request.reusedSocket && hasCode(error, 'ECONNRESET', 'EPIPE'))
        resolve(send(url, options, silenceMs));
      // The error for a server with several addresses has no message of its own.
      else if (error instanceof AggregateError) reject(new Error(error.errors.map(errorMessage).join(', ')));
      else reject(error);
      stopWaiting();
    });
    request.once('response', (response) => {
      stopWaiting();
      const stalled = `the download from ${url.host} made no progress for ${silenceMs / 1000} s`;
      response.setTimeout(silenceMs, () => response.destroy(new SilenceError(stalled, true)));
      resolve(response.on('error', reject));
    });
    request.end();
  });
}

/** Calls `request` for `start` and for the target of each redirect. Returns the last URL and its response. */
export async function followRedirects(
  start: URL,
  request: (url: URL) => Promise<IncomingMessage>,
): Promise<{ readonly url: URL; readonly response: IncomingMessage }> {
  let url = start;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const response = await request(url);
    const { statusCode = 0, headers } = response;
    if (statusCode < 300 || statusCode >= 400 || headers.location === undefined) return { url, response };
    response.resume();
    url = keepingTls(new URL(headers.location, url), url);
  }
  throw new Error(`${start.host} redirects more than ${REDIRECTS_MAX} times`);
}

/** Returns `next`, unless a server with TLS has sent the client to one without. */
export function keepingTls(next: URL, from: URL): URL {
  if (next.protocol === 'https:' || next.protocol === from.protocol) return next;
  throw new Error(`${from.host} redirects to an address without TLS`);
}
