/** Finds damage in the files of a save. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';

export async function checksumOf(file: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(file, { highWaterMark: 1 << 20 }), hash);
  return hash.digest('hex');
}

/** For saves without checksums. Throws unless the archive can be read to its end and has all of these volumes. */
export async function readThrough(file: string, handles: readonly string[]): Promise<void> {
  const { checkTar } = await import('../images/check-tar.ts');
  const missing = new Set(handles);
  await checkTar(createReadStream(file), {
    file: 'the archive',
    entriesMax: Infinity,
    bytesMax: Infinity,
    isOfPods: (name) => name.includes('/'),
    inner: (name) => void missing.delete(name),
  });
  if (missing.size > 0) throw new Error(`it does not contain ${[...missing].join(', ')}`);
}
