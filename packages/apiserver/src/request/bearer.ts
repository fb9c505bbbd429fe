import { errors } from '@kubelab/api';
import type { ApiRequest } from './messages.ts';

const TOKEN_LENGTH_MAX = 16 * 1024;
export const BEARER_PROTOCOL = 'base64url.bearer.authorization.k8s.io.';

/**
 * Returns the request's bearer token, or undefined if there is none. Throws 401 for other authorization
 * schemes, because they cannot be verified.
 */
export function bearerToken({
  headers,
  isUpgrade,
}: Pick<ApiRequest, 'headers' | 'isUpgrade'>): string | undefined {
  const authorization = headers['authorization'];
  if (authorization === undefined)
    return isUpgrade === true ? tokenOfProtocols(headers['sec-websocket-protocol']) : undefined;
  const match = /^Bearer +([^\s]+)\s*$/i.exec(authorization.slice(0, TOKEN_LENGTH_MAX + 16));
  const token = match?.[1];
  if (token === undefined || token.length > TOKEN_LENGTH_MAX) throw errors.unauthorized();
  return token;
}

/**
 * Extracts the token from `Sec-WebSocket-Protocol`. Browsers send it as a subprotocol name, because they
 * cannot set headers on a WebSocket.
 */
function tokenOfProtocols(protocols: string | undefined): string | undefined {
  const found = protocols
    ?.split(',')
    .map((protocol) => protocol.trim())
    .find((protocol) => protocol.startsWith(BEARER_PROTOCOL));
  if (found === undefined) return undefined;
  const token = Buffer.from(found.slice(BEARER_PROTOCOL.length), 'base64url').toString();
  if (token === '' || token.length > TOKEN_LENGTH_MAX) throw errors.unauthorized();
  return token;
}
