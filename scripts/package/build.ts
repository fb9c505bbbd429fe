/**
 * Builds what the package and the image contain besides the repository's files: the dashboard, and `dist`,
 * which is a copy of the checkout's bundle with the library added.
 */
import { copyFile, cp, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { removeTree } from '../../packages/component-base/src/remove-tree.ts';
import { PageBuild } from '../../packages/dashboard/src/server/page-build.ts';
import { bundleMembers, isDistCurrent, sourcesHash } from '../../packages/lab/src/drivers/bundle-members.ts';
import { takeTurn } from '../../packages/lab/src/lock.ts';
import { BUNDLES, DIST, ROOT } from '../../packages/lab/src/main-file.ts';
import { bundleLibrary } from './bundle.ts';

/** The files that a checkout adds to a bundle while it uses it. */
const LOCAL_STATE = /^(code-v\d.*|checked|edited|debug\.json)$/;

export async function buildPackage(): Promise<void> {
  await using _turn = await takeTurn(join(ROOT, '.cache/package-build'), () => undefined);

  const page = await new PageBuild().finished();
  if (typeof page === 'object') throw new Error(`the dashboard was not built: ${page.error}`);

  delete process.env['KUBELAB_SOURCES'];
  await bundleMembers();
  if ('KUBELAB_SOURCES' in process.env)
    throw new Error('no bundle was built: run "node scripts/package/members.ts" for details');
  if (isDistCurrent()) return;

  const name = sourcesHash();
  await removeTree(DIST);
  await cp(join(BUNDLES, name), DIST, {
    recursive: true,
    filter: (path) => !LOCAL_STATE.test(basename(path)),
  });
  await bundleLibrary(join(DIST, 'index.mjs'));
  // The file only contains types, so it can be used as a declaration file without changes.
  await copyFile(join(ROOT, 'packages/cli/src/library/types.ts'), join(DIST, 'index.d.mts'));
  await writeFile(join(DIST, 'name'), name);
}

if (import.meta.main) await buildPackage();
