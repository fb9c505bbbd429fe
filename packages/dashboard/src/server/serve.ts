import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import { attempt, type Clock, errorMessage, type Logger, readAtMost } from '@kubelab/component-base';
import {
  HEADER_BYTES_MAX,
  http,
  IDLE_CONNECTION,
  rejectMalformedRequest,
} from '@kubelab/component-base/http';
import { checkKey, type KeyVerdict } from '@kubelab/ui-common/access-key';
import { CHANNEL_PROTOCOL, MESSAGE_BYTES_MAX, SESSION_NAME } from '@kubelab/ui-common/channel';
import { commandFor, type CommandTarget } from '@kubelab/ui-common/commands';
import { type DemoOffer, demoUrl } from '@kubelab/ui-common/demo';
import { demoObjects } from '@kubelab/ui-common/demo-manifests';
import { TUTOR_KEY_HEADER, TUTOR_PATH } from '@kubelab/ui-common/lesson';
import { refusal } from '../core/same-site.ts';
import type { Session } from '../core/session.ts';
import { openVisitor, sealVisitor, TOKEN_LENGTH_MAX, VISIT_VALID_MS, type Visitor } from '../core/visitor.ts';
import type { Api } from './api.ts';
import type { Control } from './control.ts';
import { controlAccess, userOf } from './control-access.ts';
import { answer, API_PREFIX, forwardToApi } from './forward-to-api.ts';
import type { Site } from './site.ts';
import { TutorLink } from './tutor-link.ts';
import type { UsedKeys } from './used-keys.ts';

export interface ServeDeps extends CommandTarget {
  readonly secret: Uint8Array;
  readonly usedKeys: UsedKeys;
  readonly api: Api;
  readonly control: Control | undefined;
  readonly site: Site;
  /** The host port on which Ingresses are served. */
  readonly webPort?: string | undefined;
  readonly clock: Clock;
  readonly log: Logger;
  randomBytes(count: number): Uint8Array;
}

const KEY_PROBLEMS = {
  expired: 'The access key in this address has expired.',
  used: 'The access key in this address works only once, and cannot be used any more.',
  wrong: 'The access key in this address is not valid for this lab.',
};
/** A script that opens the UI, and removes the key from the address bar and from the tab's history. */
const OPEN_UI = "location.replace('/' + location.hash)";

/** The dashboard's HTTP server. It stores no sessions, because each contains the visitor's identity. */
export function createDashboardServer(deps: ServeDeps): Server {
  const { secret, api, control, site, clock, log } = deps;
  const tutor = new TutorLink();
  // Allow large headers, because a browser sends the cookies of every application that has ever run on
  // localhost.
  const server = http.createServer(
    { ...IDLE_CONNECTION, maxHeaderSize: HEADER_BYTES_MAX },
    (request, response) => {
      handle(request, response).catch((error: unknown) => {
        log.warn('request failed', { err: errorMessage(error), url: request.url?.split('?')[0] });
        if (response.headersSent) response.destroy();
        else answer(response, 500, errorMessage(error));
      });
    },
  );
  server.on('clientError', rejectMalformedRequest);
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    // Node.js removes its own listener before an upgrade, so a connection reset would end the process.
    socket.on('error', () => socket.destroy());
    upgrade(request, socket, head).catch((error: unknown) => {
      log.warn('WebSocket request failed', { err: errorMessage(error) });
      socket.destroy();
    });
  });
  return server;

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const refused = refusal(requestOrigin(request));
    if (refused !== undefined) return answer(response, 403, refused);
    const url = new URL(request.url ?? '/', 'http://dashboard');
    const path = url.pathname;
    const withVisitor = (serve: (visitor: Visitor) => Promise<void>) => {
      const visitor = visitorOf(request.headers[SESSION_NAME]);
      if (visitor !== undefined) return serve(visitor);
      return answer(response, 401, 'this browser has no access key for the lab, or the key has expired');
    };
    if (path === '/session') return withVisitor((visitor) => session(visitor, request, response));
    if (path.startsWith(`${API_PREFIX}/`))
      return withVisitor((visitor) => forwardToApi(api, visitor, request, response));
    if (path.startsWith('/control/'))
      return withVisitor((visitor) => passControl(visitor, request, response, path.slice('/control'.length)));
    if (request.method !== 'GET' && request.method !== 'HEAD')
      return answer(response, 405, 'only GET is allowed here');
    if (path === '/target') return sendJson(response, { lab: deps.lab, launcher: deps.launcher });
    if (path === '/time') return sendJson(response, { nowMs: clock.now() });
    if (path === '/demo') return withVisitor(() => offerDemo(response));
    if (path === '/traces')
      return withVisitor((visitor) => serveTraces(visitor, response, url.searchParams.get('since') ?? ''));
    const key = url.searchParams.get('key');
    if (key === null || request.method === 'HEAD') return site.serve(path, response);
    enter(response, key);
  }

  function useKey(key: string): KeyVerdict | 'used' {
    const verdict = checkKey(secret, key, clock.now());
    return verdict !== 'valid' || deps.usedKeys.use(key) ? verdict : 'used';
  }

  /** Exchanges the key in the URL for a session, which the browser keeps for this port only. */
  function enter(response: ServerResponse, key: string): void {
    const verdict = useKey(key);
    if (verdict === 'valid') {
      const store = `localStorage.setItem('${SESSION_NAME}', '${giveSession(response)}')`;
      return site.plain(response, 200, '<p>Opening the lab.</p>', `${store}; ${OPEN_UI}`);
    }

    site.plain(
      response,
      403,
      `<p>${KEY_PROBLEMS[verdict]}</p><p>This command prints a new address:</p><pre>${commandFor(deps, 'kubelab open')}</pre>`,
      // The browser that has used the key can open the same address again.
      verdict === 'wrong' ? undefined : `if (localStorage.getItem('${SESSION_NAME}')) ${OPEN_UI}`,
    );
  }

  function giveSession(response: ServerResponse, who: Omit<Visitor, 'untilMs'> = {}): string {
    const value = sealVisitor(
      secret,
      { ...who, untilMs: clock.now() + VISIT_VALID_MS },
      deps.randomBytes(12),
    );
    response.setHeader(SESSION_NAME, value);
    return value;
  }

  /**
   * GET returns the current identity. POST `{token}` switches to the token's user. An empty token switches
   * back to the lab's administrator.
   */
  async function session(
    visitor: Visitor,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    let { token, user } = visitor;
    if (request.method === 'POST') {
      const body = await readAtMost(request, 2 * TOKEN_LENGTH_MAX);
      const given = body === undefined ? undefined : tokenIn(body.toString('utf8'));
      if (given === undefined || given.length > TOKEN_LENGTH_MAX)
        return answer(response, 400, `A token can have at most ${TOKEN_LENGTH_MAX} characters.`);

      token = given === '' ? undefined : given;
      user = token === undefined ? undefined : await userOf(api, token);
      if (token !== undefined && user === undefined)
        return answer(
          response,
          400,
          'The API server does not accept this token. It may be incomplete or expired.',
        );
      giveSession(response, { token, user });
    }

    const namespace = /^system:serviceaccount:([^:]+):/.exec(user ?? '')?.[1];
    const { lab, launcher } = deps;
    sendJson(response, { lab, launcher, hasToken: token !== undefined, user, namespace } satisfies Session);
  }

  async function passControl(
    visitor: Visitor,
    request: IncomingMessage,
    response: ServerResponse,
    path: string,
  ): Promise<void> {
    if (control === undefined)
      return answer(response, 404, 'this dashboard was started without a control service');
    const method = request.method ?? 'GET';
    const access = await controlAccess(api, visitor.token, method, path);
    if (access.type === 'refused') {
      // Include a `reason` in the error, so that the UI can tell a rejected token from a missing access key.
      return answer(
        response,
        access.code,
        access.message,
        access.code === 401 ? 'Unauthorized' : 'Forbidden',
      );
    }
    try {
      const found = await control.send(method, path);
      const reduced =
        access.type === 'whole' ? undefined : { ...((await json(found)) as object), entries: [] };
      response.writeHead(found.statusCode ?? 502, {
        'content-type': found.headers['content-type'] ?? 'application/json',
        'cache-control': 'no-store',
        'x-content-type-options': 'nosniff',
      });
      found.once('error', () => response.destroy());
      if (reduced === undefined) found.pipe(response);
      else response.end(JSON.stringify(reduced));
    } catch (error) {
      answer(response, 502, `The lab's control service is not responding: ${errorMessage(error)}`);
    }
  }

  async function offerDemo(response: ServerResponse): Promise<void> {
    const url = deps.webPort === undefined ? undefined : demoUrl(deps.webPort);
    sendJson(response, { objects: await demoObjects(url !== undefined), url } satisfies DemoOffer);
  }

  async function serveTraces({ token }: Visitor, response: ServerResponse, since: string): Promise<void> {
    const { gatherTraces } = await import('./traces.ts');
    sendJson(response, await gatherTraces(api, control, token, since));
  }

  async function upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    if (request.url === TUTOR_PATH) return admitTutor(request, socket, head);
    const [protocol, offered] = (request.headers['sec-websocket-protocol'] ?? '').split(/,\s*/);
    const visitor = protocol === CHANNEL_PROTOCOL ? visitorOf(offered) : undefined;
    // Browsers always send an Origin header with a WebSocket request, so reject requests that have none.
    const isForeign = request.headers.origin === undefined || refusal(requestOrigin(request)) !== undefined;
    if (visitor === undefined || isForeign || request.url !== '/channel') {
      socket.end(
        `HTTP/1.1 ${visitor === undefined && !isForeign ? '401 Unauthorized' : '403 Forbidden'}\r\nConnection: close\r\n\r\n`,
      );
      return;
    }
    const [{ WebSocketServer }, { serveChannel }] = await Promise.all([import('ws'), import('./channel.ts')]);
    const accepting = new WebSocketServer({ noServer: true, maxPayload: MESSAGE_BYTES_MAX });
    accepting.handleUpgrade(request, socket, head, (open) => serveChannel(open, api, visitor, tutor, clock));
  }

  /**
   * Accepts the tutor's WebSocket if its key is valid. The key is sent in an HTTP header, because web pages
   * cannot set headers on a WebSocket request.
   */
  async function admitTutor(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    if (useKey(String(request.headers[TUTOR_KEY_HEADER])) !== 'valid') {
      socket.end('HTTP/1.1 401 Unauthorized\r\nConnection: close\r\n\r\n');
      return;
    }
    const { WebSocketServer } = await import('ws');
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (open) =>
      tutor.accept(open),
    );
  }

  function visitorOf(value: unknown): Visitor | undefined {
    return typeof value === 'string' ? openVisitor(secret, value, clock.now()) : undefined;
  }
}

function sendJson(response: ServerResponse, body: object): void {
  const text = JSON.stringify(body);
  response.writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-store' }).end(text);
}

function requestOrigin({ method, headers }: IncomingMessage) {
  return { method, host: headers.host, origin: headers.origin, site: headers['sec-fetch-site'] };
}

function tokenIn(text: string): string | undefined {
  const token = attempt(() => (JSON.parse(text) as { token?: unknown }).token);
  // Pasted text often ends with a line break.
  return typeof token === 'string' ? token.trim() : undefined;
}
