import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { http } from '@kubelab/component-base/http';
import { USUAL_SOCKET } from './core/engine.ts';
import { isOtherImage } from '../../images/reference.ts';

const INSPECT_TIMEOUT_MS = 5_000;
/** The timeout is long, because an engine with a graph driver writes the whole image to disk before it sends the first byte. */
const SAVE_TIMEOUT_MS = 15 * 60_000;

/**
 * Looks up an image's ID in the host's engine. Like the other functions in this file, it returns undefined if there is no engine or the
 * image is missing.
 */
export async function inspectInEngine(name: string): Promise<{ readonly id: string } | undefined> {
  const body = await askEngine<{ Id?: string; RepoTags?: string[] | null }>(
    `/images/${encodeURIComponent(name)}/json`,
  );
  return body?.Id === undefined || isOtherImage(name, body.RepoTags ?? []) ? undefined : { id: body.Id };
}

export async function askEngine<T>(path: string): Promise<T | undefined> {
  const response = await get(path, INSPECT_TIMEOUT_MS);
  return response === undefined ? undefined : ((await json(response)) as T);
}

/** Streams the image from the engine as a `docker save` archive. */
export function saveFromEngine(name: string): Promise<IncomingMessage | undefined> {
  return get(`/images/${encodeURIComponent(name)}/get`, SAVE_TIMEOUT_MS);
}

function get(path: string, timeout: number): Promise<IncomingMessage | undefined> {
  const socketPath = /^unix:\/\/(.+)/.exec(process.env.DOCKER_HOST ?? '')?.[1] ?? USUAL_SOCKET;
  return new Promise((resolve) => {
    const outgoing = http.request({ socketPath, path, timeout }, (response) => {
      if (response.statusCode === 200) return resolve(response);
      response.resume();
      resolve(undefined);
    });
    outgoing.once('timeout', () => outgoing.destroy());
    outgoing.once('error', () => resolve(undefined));
    outgoing.end();
  });
}
