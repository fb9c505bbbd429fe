import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { sourcesHash } from '../../packages/lab/src/drivers/bundle-members.ts';
import { BUNDLES } from '../../packages/lab/src/main-file.ts';
import { bundle } from './bundle.ts';
import { switchBundle } from './switch-bundle.ts';

/** Bundles the sources that lab members run from this checkout: `node scripts/package/members.ts HASH`. */
const [name = sourcesHash()] = process.argv.slice(2);

await mkdir(BUNDLES, { recursive: true });
const target = join(BUNDLES, name);
const own = `${target}.${process.pid}`;
await bundle(own);
// A `netns` node reads the cache in this folder, but cannot write to it.
await import(pathToFileURL(join(own, 'precompile.js')).href);
// The bundle's name is a hash of the sources, so fail if they changed during bundling.
if (sourcesHash() !== name) {
  await rm(own, { recursive: true });
  throw new Error('the sources were changed while they were being bundled');
}
// If the rename fails, another lab has bundled the same sources concurrently, so discard this copy.
await rename(own, target).catch(() => rm(own, { recursive: true }));
await switchBundle(BUNDLES, name);
