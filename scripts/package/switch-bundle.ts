import { readdir, rename, rm, stat, symlink, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { expecting } from '../../packages/component-base/src/errors.ts';

/** How long a bundle is kept after it was replaced, because running members still load chunks from it. */
const KEPT_MS = 30 * 24 * 3_600_000;

/**
 * Makes new members use the bundle `name` in `folder`, and deletes the bundles that were replaced long ago.
 */
export async function switchBundle(folder: string, name: string): Promise<void> {
  const current = join(folder, 'current');
  const now = new Date();
  // What an earlier `sudo` has created may belong to root. Only root can then change or delete it.
  const ifNotOurs = expecting('ENOENT', 'EACCES', 'EPERM', 'ENOTEMPTY');
  await utimes(current, now, now).catch(ifNotOurs);

  const link = join(folder, `${name}.${process.pid}.link`);
  await symlink(name, link);
  await rename(link, current);

  for (const entry of await readdir(folder)) {
    const path = join(folder, entry);
    if (entry === 'current' || entry === name) continue;
    // The entry may have disappeared, because another lab may have just renamed it.
    const found = await stat(path).catch(() => undefined);
    if (found !== undefined && Date.now() - found.mtimeMs > KEPT_MS)
      await rm(path, { recursive: true }).catch(ifNotOurs);
  }
}
