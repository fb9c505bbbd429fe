import type { Duplex } from 'node:stream';
import { AccessGuard } from './access-guard.ts';
import type { Route } from './core/routes.ts';
import type { Listener } from './listener.ts';
import { addressOf, type Request, type Response } from './request-facts.ts';

const TEXTS = {
  401: '401 Authorization Required',
  403: '403 Forbidden',
  421: '421 Misdirected Request',
  503: '503 Service Temporarily Unavailable',
} as const;

/** The response to a client that is not allowed to use a route. */
export interface RefusalAnswer {
  readonly code: keyof typeof TEXTS;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
}

export class Refusals {
  readonly #guard = new AccessGuard();

  /** Returns undefined if the client may use the route. The request counts against the connection limit until `client` closes. */
  async of(
    request: Request,
    client: Response | Duplex,
    { ingress, options }: Route,
    { clientAuthorities }: Listener,
  ): Promise<RefusalAnswer | undefined> {
    // The handshake was for another host, or happened before the CAs changed. A 421 makes the client retry on a new connection.
    if (options.clientAuthorities !== undefined && options.clientAuthorities !== clientAuthorities)
      return { code: 421, headers: 'stream' in request ? {} : { connection: 'close' }, text: TEXTS[421] };
    if (options.access === undefined) return undefined;
    const facts = {
      route: ingress,
      address: addressOf(request),
      authorization: request.headers.authorization,
    };
    const refusal = await this.#guard.check(options.access, facts, (work) => client.once('close', work));
    if (refusal === undefined) return undefined;
    const { code, realm = '' } = refusal;
    const headers: Record<string, string> =
      code === 401 ? { 'www-authenticate': `Basic realm="${realm.replace(/[^ !#-[\]-~]/g, '')}"` } : {};
    return { code, headers, text: TEXTS[code] };
  }
}
