import type { IncomingMessage } from 'node:http';
import { BlockList, isIP } from 'node:net';
import { expand } from '@kubelab/api/ingress';
import { oncePer } from '@kubelab/component-base';
import type {
  Access,
  BasicAuthentication,
  ExternalAuthentication,
  HeaderChange,
  Rate,
  Route,
} from './core/routes.ts';
import { credentialsOf } from './core/access.ts';
import { SlowChecks } from './slow-checks.ts';
import { isSlow, isPassword } from './core/htpasswd.ts';
import type { Duplex } from 'node:stream';
import { askAuthServer, type ExternalAuthDeps } from './external-auth.ts';
import type { Listener } from './listener.ts';
import { addressOf, type Request, type Response, variablesOf } from './request-facts.ts';

/** The maximum number of client addresses that are tracked for rate limiting, across all routes. */
const ADDRESSES_MAX = 50_000;

export interface Refusal {
  readonly code: 401 | 403 | 503;
  /** The authentication realm, for a 401 response. */
  readonly realm?: string;
}

/**
 * Enforces the access rules of routes: rate and connection limits, address ranges and basic authentication.
 */
export class AccessGuard {
  readonly #now: () => number;
  /**
   * The state of the rate limiter: for each route and client address, the time at which the leaky bucket will
   * be empty.
   */
  readonly #served = new Map<string, number>();
  readonly #open = new Map<string, number>();
  readonly #slow = new SlowChecks();

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /**
   * Returns why the request is rejected, or undefined if it may pass. `onEnd` registers cleanup to run when
   * the request ends.
   */
  async check(
    access: Access,
    { route, address, authorization }: { route: string; address: string; authorization: string | undefined },
    onEnd: (work: () => void) => void,
  ): Promise<Refusal | undefined> {
    const { allowed, denied, basic, unlimited, rates, connectionsMax } = access;
    if (access.isClosed === true) return { code: 503 };
    if (!isIn(unlimited, address)) {
      const key = `${route} ${address}`;
      if (rates.some((rate) => !this.#take(`${key} ${rate.periodMs}`, rate))) return { code: 503 };
      const count = this.#open.get(key) ?? 0;
      if (connectionsMax !== undefined) {
        if (count >= connectionsMax) return { code: 503 };
        this.#open.set(key, count + 1);
        onEnd(() => {
          const left = (this.#open.get(key) ?? 1) - 1;
          if (left > 0) this.#open.set(key, left);
          else this.#open.delete(key);
        });
      }
    }
    if (denied !== undefined && isIn(denied, address)) return { code: 403 };
    if (allowed !== undefined && !isIn(allowed, address)) return { code: 403 };
    if (basic === undefined) return undefined;
    const isRight = await this.#isAuthenticated(basic, authorization);
    if (isRight === undefined) return { code: 503 };
    return isRight ? undefined : { code: 401, realm: basic.realm };
  }

  /**
   * Checks the basic authentication credentials in `header`. Returns undefined if too many password checks
   * are already queued.
   */
  async #isAuthenticated(
    basic: BasicAuthentication,
    header: string | undefined,
  ): Promise<boolean | undefined> {
    const given = credentialsOf(basic, header);
    if (given === undefined) return false;
    const { password, hash } = given;
    return isSlow(hash) ? this.#slow.check(password, hash) : isPassword(password, hash);
  }

  /**
   * Adds a request to a leaky bucket that drains at the allowed rate. Returns false if the bucket would
   * overflow.
   */
  #take(key: string, { count, periodMs, burst }: Rate): boolean {
    const now = this.#now();
    const each = periodMs / count;
    const servedAt = Math.max(this.#served.get(key) ?? now, now);
    if (servedAt - now > burst * each) return false;
    if (this.#served.size >= ADDRESSES_MAX) this.#forget(now);
    this.#served.set(key, servedAt + each);
    return true;
  }

  #forget(now: number): void {
    for (const [key, servedAt] of this.#served) if (servedAt <= now) this.#served.delete(key);
    // If every bucket is still in use, drop the oldest one.
    const [first] = this.#served.keys();
    if (this.#served.size >= ADDRESSES_MAX && first !== undefined) this.#served.delete(first);
  }
}

function isIn(ranges: readonly string[], address: string): boolean {
  if (ranges.length === 0) return false;
  const list = blockListOf(ranges);
  return isIP(address) !== 0 && list.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4');
}

const blockListOf = oncePer((ranges: readonly string[]) => {
  const list = new BlockList();
  for (const range of ranges) {
    const [address = '', prefix] = range.split('/');
    if (isIP(address) === 0) continue;
    const isSix = isIP(address) === 6;
    list.addSubnet(address, Number(prefix ?? (isSix ? 128 : 32)), isSix ? 'ipv6' : 'ipv4');
  }
  return list;
});

const TEXTS = {
  302: '302 Found',
  401: '401 Authorization Required',
  403: '403 Forbidden',
  421: '421 Misdirected Request',
  500: '500 Internal Server Error',
  503: '503 Service Temporarily Unavailable',
} as const;

/** The response to a client that is not allowed to use a route. */
interface RefusalAnswer {
  readonly code: keyof typeof TEXTS;
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly text: string;
}

/** What the authentication server adds to a request that it has admitted, and to the response. */
export interface Admission {
  readonly requestHeaders: readonly HeaderChange[];
  readonly cookies: readonly string[];
}

const ADMITTED: Admission = { requestHeaders: [], cookies: [] };

function refusal(code: RefusalAnswer['code'], headers: RefusalAnswer['headers'] = {}): RefusalAnswer {
  return { code, headers, text: TEXTS[code] };
}

export class Refusals {
  readonly #guard = new AccessGuard();
  readonly #deps: ExternalAuthDeps;

  constructor(deps: ExternalAuthDeps) {
    this.#deps = deps;
  }

  /**
   * Decides whether the client may use the route. The request counts against the connection limit until
   * `client` closes.
   */
  async of(
    request: Request,
    client: Response | Duplex,
    route: Route,
    listener: Listener,
  ): Promise<RefusalAnswer | Admission> {
    const { ingress, options } = route;
    // Reject a connection that was not verified against this route's client CAs. Its TLS handshake was for
    // another host, or happened before the CAs changed. A 421 makes the client retry on a new connection.
    if (options.clientAuthorities !== undefined && options.clientAuthorities !== listener.clientAuthorities)
      return refusal(421, 'stream' in request ? {} : { connection: 'close' });
    if (options.access === undefined) return ADMITTED;

    const facts = {
      route: ingress,
      address: addressOf(request),
      authorization: request.headers.authorization,
    };
    const found = await this.#guard.check(options.access, facts, (work) => client.once('close', work));
    if (found?.code === 401)
      return refusal(401, {
        'www-authenticate': `Basic realm="${found.realm?.replace(/[^ !#-[\]-~]/g, '')}"`,
      });
    if (found !== undefined) return refusal(found.code);

    const { external } = options.access;
    if (external === undefined) return ADMITTED;
    const stop = new AbortController();
    client.once('close', () => stop.abort());
    const answer = await askAuthServer(external, { request, route, listener }, stop.signal, this.#deps);
    return verdictOf(
      answer,
      external,
      external.signIn && expand(external.signIn, variablesOf(request, listener)),
    );
  }
}

function verdictOf(
  answer: IncomingMessage | undefined,
  auth: ExternalAuthentication,
  signIn: string | undefined,
): RefusalAnswer | Admission {
  const { statusCode = 0, headers = {} } = answer ?? {};
  const { 'set-cookie': cookies = [], 'www-authenticate': challenge } = headers;
  if (statusCode === 401 && signIn !== undefined)
    return refusal(302, { location: signIn, 'set-cookie': cookies });
  if (statusCode === 401)
    return refusal(401, challenge === undefined ? {} : { 'www-authenticate': challenge });
  if (statusCode < 200 || statusCode > 299) return refusal(statusCode === 403 ? 403 : 500);

  // A header that the server has not sent is removed, so that the client cannot supply it.
  const requestHeaders = auth.headers.map(
    (name): HeaderChange => ({
      action: headers[name] ? 'set' : 'remove',
      name,
      value: String(headers[name]),
    }),
  );
  return { requestHeaders, cookies };
}
