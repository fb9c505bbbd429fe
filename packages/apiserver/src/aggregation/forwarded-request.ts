import type { ApiRequest } from '../core/messages.ts';
import type { User } from '../core/user.ts';
import { type BackendRequest, userHeaders } from './backends.ts';

/** Headers that concern a single connection, or contain the client's credentials, are not forwarded. */
const WITHHELD = new Set(
  (
    'authorization connection content-length expect host http2-settings keep-alive proxy-authorization te trailer ' +
    'transfer-encoding upgrade'
  ).split(' '),
);
const isWithheld = (name: string): boolean => WITHHELD.has(name) || /^(:|impersonate-|x-remote-)/.test(name);

/** The headers of a request or response that are forwarded. */
export function endToEnd(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) =>
      value === undefined || isWithheld(name)
        ? []
        : [[name, Array.isArray(value) ? value.join(', ') : (value as string)]],
    ),
  );
}

/** The request as an aggregated server gets it: with headers that name the user in place of the client's credentials. */
export function forwardedRequest(
  { method, query, headers, signal }: ApiRequest,
  path: string,
  user: User,
): BackendRequest {
  const text = query.toString();
  return {
    method,
    path: text === '' ? path : `${path}?${text}`,
    headers: { ...endToEnd(headers), ...userHeaders(user) },
    signal,
  };
}
