import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { errorMessage, readAtMost } from '@kubelab/component-base';
import type { Visitor } from '../core/visitor.ts';
import type { Api } from './api.ts';

/** Prefix of the UI's requests to the Kubernetes API. */
export const API_PREFIX = '/k8s';

/** Matches the API server's request body limit. */
const BODY_BYTES_MAX = 3 * 1024 * 1024;

const PASSED_ON = ['accept', 'content-type', 'if-none-match'] as const;
const PASSED_BACK = ['content-type', 'etag', 'warning', 'retry-after', 'audit-id'] as const;

/**
 * DASH-3: headers that sandbox every API response, so that the browser treats it as data and never runs it.
 * Otherwise a page that a pod serves through the API server's proxy could run with the dashboard's
 * permissions.
 */
const AS_DATA = {
  'content-security-policy': "default-src 'none'; sandbox",
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
} as const;

/** Forwards a request to the API server with the user's identity, and relays the response. */
export async function forwardToApi(
  api: Api,
  visitor: Visitor,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const body = await readAtMost(request, BODY_BYTES_MAX);
  if (body === undefined) return answer(response, 413, `the request is larger than ${BODY_BYTES_MAX} bytes`);
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  try {
    const found = await api.send({
      method: request.method ?? 'GET',
      path: (request.url ?? '').slice(API_PREFIX.length),
      headers: pick(request.headers, PASSED_ON),
      token: visitor.token,
      signal: gone.signal,
      ...(body.length === 0 ? {} : { body }),
    });
    response.writeHead(found.statusCode ?? 502, { ...pick(found.headers, PASSED_BACK), ...AS_DATA });
    response.flushHeaders();
    found.once('error', () => response.destroy());
    found.pipe(response);
  } catch (error) {
    if (!gone.signal.aborted) answer(response, 502, `No API server is responding: ${errorMessage(error)}`);
  }
}

/** Sends an error as a Kubernetes `Status`, so that the UI only has to handle one error format. */
export function answer(response: ServerResponse, code: number, message: string, reason?: string): void {
  const status = { kind: 'Status', apiVersion: 'v1', status: 'Failure', code, message, reason };
  response.writeHead(code, { 'content-type': 'application/json', ...AS_DATA }).end(JSON.stringify(status));
}

function pick(headers: IncomingHttpHeaders, names: readonly string[]): IncomingHttpHeaders {
  return Object.fromEntries(names.filter((name) => name in headers).map((name) => [name, headers[name]]));
}
