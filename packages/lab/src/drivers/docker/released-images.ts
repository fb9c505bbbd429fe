/** Exports of earlier releases that kubelab itself no longer uses. */
import type { IncomingMessage } from 'node:http';
import { isOtherImage } from '../../images/reference.ts';
import { askEngine, getFromEngine } from './engine-api.ts';

const SAVE_TIMEOUT_MS = 15 * 60_000;

/** Looks up an image's ID in the host's engine. Returns undefined if there is no engine or no such image. */
export async function inspectInEngine(name: string): Promise<{ readonly id: string } | undefined> {
  const body = await askEngine<{ Id?: string; RepoTags?: string[] | null }>(
    `/images/${encodeURIComponent(name)}/json`,
  );
  return body?.Id === undefined || isOtherImage(name, body.RepoTags ?? []) ? undefined : { id: body.Id };
}

/** Streams the image from the engine as a `docker save` archive. */
export function saveFromEngine(name: string): Promise<IncomingMessage | undefined> {
  return getFromEngine(`/images/${encodeURIComponent(name)}/get`, SAVE_TIMEOUT_MS);
}
