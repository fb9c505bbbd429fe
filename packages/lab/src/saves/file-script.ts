/** Runs the functions of `files.sh` where a place's files are. */
import { readFileSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { EXACT, type Place, runAt } from '../drivers/volume-archive.ts';

/**
 * What a digest covers. `attributes` adds the extended attributes to what `files` covers, and `copy` also
 * fails if the files could not be restored from an archive.
 */
export type Detail = 'none' | 'files' | 'attributes' | 'copy';

/** The length of the first part of a digest, which is the same with every detail. */
const FILES_DIGEST_LENGTH = 64;

export const withoutAttributes = (digest: string) => digest.slice(0, FILES_DIGEST_LENGTH);

export function runFileScript(place: Place, words: readonly string[], input?: FileHandle): Promise<string> {
  // The script is passed as text, because a node need not have the same version of it.
  const script = readFileSync(new URL('files.sh', import.meta.url), 'utf8');
  const command = [`XATTRS=${EXACT.extract.join(' ')}`, 'sh', '-c', script, 'files.sh', ...words];
  return runAt(place, command, input && { input });
}
