/**
 * Decides who may use the registry. The lab's owner may do everything, and is recognized by the user that has
 * opened the connection or by the registry's password. Nodes and pods may pull. Web pages may do nothing.
 */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { ifMissing } from '@kubelab/component-base/errors';
import type { Peer } from './peer.ts';
import { json, refuse } from './serve.ts';

const TOKEN_PATH = '/token';
const ANONYMOUS = 'anonymous';

/** Returns the password in this file, and creates it if there is none. */
export async function ownPassword(file: string): Promise<string> {
  const stored = (await readFile(file, 'utf8').catch(ifMissing))?.trim();
  if (stored) return stored;

  const password = randomBytes(24).toString('base64url');
  await replaceFile(file, `${password}\n`, { mode: 0o600 });
  return password;
}

/** Returns true if the request may go on to the registry. Otherwise, it has been answered. */
export function admit(
  request: IncomingMessage,
  response: ServerResponse,
  peer: Peer,
  password: string,
): boolean {
  const { method, headers } = request;
  if (isFromWebPage(request)) {
    refuse(
      response,
      403,
      'DENIED',
      'the registry accepts no requests from web pages or for other host names',
    );
    return false;
  }

  const given = passwordOf(request);
  const knowsPassword = given !== undefined && timingSafeEqual(digestOf(given), digestOf(password));
  const path = request.url?.split('?')[0];
  if (path === TOKEN_PATH && (knowsPassword || (peer === 'lab' && given === undefined))) {
    json(response, { token: given ?? ANONYMOUS });
    return false;
  }
  if (knowsPassword || peer === 'owner') return true;

  // Docker sends credentials only if its first request is challenged, and pulls without any only if it gets a
  // token.
  const needsToken = peer === 'lab' && path === '/v2/' && given !== ANONYMOUS;
  const isRead = (method === 'GET' || method === 'HEAD') && !path?.includes('/blobs/uploads/');
  if (peer === 'lab' && isRead && !needsToken && path !== TOKEN_PATH) return true;

  const challenge = needsToken
    ? `Bearer realm="http://${headers.host}${TOKEN_PATH}"`
    : 'Basic realm="kubelab"';
  response.setHeader('www-authenticate', challenge);
  refuse(
    response,
    401,
    'UNAUTHORIZED',
    "log in with the password in images/registry-password in the lab's folder",
  );
  return false;
}

/**
 * A page's own requests have neither header, so a page whose name resolves to this machine is recognized by
 * that name.
 */
function isFromWebPage({ headers }: IncomingMessage): boolean {
  if (headers.origin !== undefined || (headers['sec-fetch-site'] ?? 'none') !== 'none') return true;

  const name = (headers.host ?? '').replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  return isIP(name) === 0 && !/^[\w-]+$|^[\w.-]+\.(localhost|internal|local|svc)$/i.test(name);
}

/** The user name does not matter. A token is the password itself. */
function passwordOf({ headers }: IncomingMessage): string | undefined {
  const [scheme = '', value = ''] = headers.authorization?.split(' ') ?? [];
  if (/^bearer$/i.test(scheme)) return value;
  if (/^basic$/i.test(scheme))
    return Buffer.from(value, 'base64')
      .toString()
      .replace(/^[^:]*:/, '');
  return undefined;
}

const digestOf = (text: string) => createHash('sha256').update(text).digest();
