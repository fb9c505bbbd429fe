import { mkdir, readdir, rename, rm, stat, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { sourcesHash } from '../../packages/lab/src/drivers/bundle-members.ts';
import { BUNDLES } from '../../packages/lab/src/main-file.ts';
import { bundle } from './bundle.ts';

/**
 * Bundles the sources that lab members run from this checkout: `node scripts/package/members.ts HASH`. New members use the current bundle.
 * Older bundles are kept for a while, because a running member still loads chunks from the bundle that it started from.
 */
const KEPT_MS = 30 * 24 * 3_600_000;
const [name = sourcesHash()] = process.argv.slice(2);

await mkdir(BUNDLES, { recursive: true });
const target = join(BUNDLES, name);
const own = `${target}.${process.pid}`;
await bundle(own, { command: './kubelab', siblings: '../current', withPackages: true });
// The bundle's name is a hash of the sources, so fail if they changed during bundling.
if (sourcesHash() !== name) {
  await rm(own, { recursive: true });
  throw new Error('the sources were changed while they were being bundled');
}
// If the rename fails, another lab has bundled the same sources concurrently, so discard this copy.
await rename(own, target).catch(() => rm(own, { recursive: true }));
await symlink(name, `${own}.link`);
await rename(`${own}.link`, join(BUNDLES, 'current'));
for (const entry of await readdir(BUNDLES)) {
  const path = join(BUNDLES, entry);
  if (entry === 'current' || entry === name) continue;
  // The entry may have disappeared, because another lab may have just renamed it.
  const found = await stat(path).catch(() => undefined);
  if (found !== undefined && Date.now() - found.mtimeMs > KEPT_MS) await rm(path, { recursive: true });
}
