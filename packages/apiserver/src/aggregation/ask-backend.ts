import type { IncomingMessage } from 'node:http';
import type { APIService } from '@kubelab/api';
import { attempt, readAtMost } from '@kubelab/component-base';
import type { User } from '../core/user.ts';
import { type Backends, userHeaders } from './backends.ts';

const TIMEOUT_MS = 5_000;
const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
const CHECKER: User = { name: 'system:kube-aggregator', groups: ['system:masters'] };

/** Sends a GET request to an aggregated server with this server's own identity. */
export type Ask = (
  path: string,
  headers?: Readonly<Record<string, string>>,
) => Promise<{ readonly code: number; readonly etag: string | undefined; readonly json: unknown }>;

export function askBackend(backends: Backends, apiService: APIService): Ask {
  return async (path, more = {}) => {
    const headers = { accept: 'application/json', ...more, ...userHeaders(CHECKER) };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await backends.send(apiService, { method: 'GET', path, headers, signal });
    return { code: response.statusCode ?? 0, etag: response.headers.etag, json: await jsonOf(response) };
  };
}

async function jsonOf(response: IncomingMessage): Promise<unknown> {
  const body = await readAtMost(response, ANSWER_BYTES_MAX);
  if (body === undefined) throw new Error('the response is too large');
  return attempt<unknown>(() => JSON.parse(body.toString('utf8')));
}
