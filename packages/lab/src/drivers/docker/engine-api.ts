import type { IncomingMessage } from 'node:http';
import { json, text } from 'node:stream/consumers';
import { expecting } from '@kubelab/component-base/errors';
import { http } from '@kubelab/component-base/http';
import { USUAL_SOCKET } from './core/engine.ts';

const ANSWER_MS = 5_000;

export async function askEngine<T>(path: string): Promise<T | undefined> {
  const response = await getFromEngine(path);
  return response === undefined ? undefined : ((await json(response)) as T);
}

/**
 * Sends a request to the host's engine. Returns undefined for a 404, or if this user has no running engine.
 */
export async function getFromEngine(path: string, timeout = ANSWER_MS): Promise<IncomingMessage | undefined> {
  const socketPath = /^unix:\/\/(.+)/.exec(process.env.DOCKER_HOST ?? '')?.[1] ?? USUAL_SOCKET;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const outgoing = http.request({ socketPath, path, timeout }, resolve);
    outgoing.once('timeout', () =>
      outgoing.destroy(new Error("the host's container engine is not responding")),
    );
    outgoing.on('error', reject).end();
  }).catch(expecting('ENOENT', 'ENOTSOCK', 'ECONNREFUSED', 'EACCES'));
  if (response === undefined || response.statusCode === 200) return response;
  const message = (await text(response)).trim();
  if (response.statusCode === 404) return undefined;
  throw new Error(`the host's container engine responded with ${response.statusCode}: ${message}`);
}
