import { readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

/**
 * Renames `0.log` to `0.log.20260101-120000`, deletes the oldest files beyond the limit, and returns the new
 * path. If a log is rotated more than once in a second, the timestamp is advanced to keep names unique.
 */
export async function rotate(path: string, filesMax: number, nowMs: number): Promise<string> {
  const folder = dirname(path);
  const own = `${basename(path)}.`;
  const rotated = (await readdir(folder)).filter((name) => name.startsWith(own)).toSorted();
  let atMs = nowMs;
  while (own + stamp(atMs) <= (rotated.at(-1) ?? '')) atMs += 1000;
  const name = own + stamp(atMs);
  await rename(path, join(folder, name));
  const excess = rotated.slice(0, Math.max(0, rotated.length + 1 - (filesMax - 1)));
  for (const old of excess) await rm(join(folder, old), { force: true });
  return join(folder, name);
}

function stamp(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:]/g, '').replace('T', '-').slice(0, 15);
}
