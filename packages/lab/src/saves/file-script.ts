/** Runs the functions of `files.sh` where a place's files are. */
import { readFileSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { EXACT, type Place, runAt } from '../drivers/volume-archive.ts';

/**
 * What a digest covers. `files` has its first two parts, and `attributes` all three. `copy` has only the last
 * part, and fails if the files could not be restored from an archive.
 */
export type Detail = 'none' | 'files' | 'attributes' | 'copy';

export function runFileScript(place: Place, words: readonly string[], input?: FileHandle): Promise<string> {
  // The script is passed as text, because a node need not have the same version of it.
  const script = readFileSync(new URL('files.sh', import.meta.url), 'utf8');
  const command = [`XATTRS=${EXACT.extract.join(' ')}`, 'sh', '-c', script, 'files.sh', ...words];
  return runAt(place, command, input && { input });
}
