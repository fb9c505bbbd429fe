import { mkdir, rename, writeFile } from 'node:fs/promises';
import { constants, setPriority } from 'node:os';
import { join, resolve } from 'node:path';
import { hasCode } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { build } from 'vite';
import { sourcesHash, STAMP_FILE } from '../src/server/page-build.ts';
import { TEMPLATE_FILE } from '../src/server/recording-template.ts';
import { buildTemplate, PAGE_CONFIG } from './build-template.ts';

/**
 * Builds the UI into `dist`. It is built in a temporary folder and then renamed, so that a running dashboard
 * never serves a partial build.
 */
const TARGET = resolve(import.meta.dirname, '../dist');
const fresh = `${TARGET}.${process.pid}`;

// Build at low priority, because the lab's components share the machine and matter more.
setPriority(constants.priority.PRIORITY_LOW);
const stamp = sourcesHash();
await mkdir(fresh, { recursive: true });
await build({
  ...PAGE_CONFIG,
  build: {
    outDir: fresh,
    emptyOutDir: true,
    assetsInlineLimit: 0,
    license: { fileName: 'licenses.md' },
    modulePreload: { polyfill: false },
    chunkSizeWarningLimit: 900,
  },
});
await writeFile(join(fresh, TEMPLATE_FILE), await buildTemplate());
await writeFile(join(fresh, STAMP_FILE), stamp);
await removeTree(TARGET);
try {
  await rename(fresh, TARGET);
} catch (error) {
  // Ignore ENOTEMPTY and EEXIST, which mean that another lab's dashboard has just built the same UI.
  if (!hasCode(error, 'ENOTEMPTY', 'EEXIST')) throw error;
  await removeTree(fresh);
}
