import { cp, readFile, readlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '../packages/component-base/src/errors.ts';
import { removeTree } from '../packages/component-base/src/remove-tree.ts';
import { bundleMembers } from '../packages/lab/src/drivers/bundle-members.ts';
import { BUNDLES } from '../packages/lab/src/main-file.ts';
import { PageBuild } from '../packages/dashboard/src/server/page-build.ts';

/** The bundles that go into the image. The file `name` in this folder holds the hash of their sources. */
export const IMAGE_BUNDLES = join(BUNDLES, 'image');

/**
 * Builds the dashboard and the components' JavaScript bundles for the image. Returns an error message for
 * each build that failed. `npm run images` calls this on the host. Otherwise it runs in a Docker build stage.
 */
export async function compile(): Promise<string[]> {
  const page = await new PageBuild().finished();
  return [
    ...(typeof page === 'object' ? [`the dashboard's page was not built: ${page.error}`] : []),
    ...((await stageBundles()) ? [] : ["the members' bundles were not built"]),
  ];
}

async function stageBundles(): Promise<boolean> {
  await bundleMembers();
  const name = await readlink(join(BUNDLES, 'current')).catch(ifMissing);
  if (name === undefined || process.env['KUBELAB_SOURCES'] !== undefined) return false;
  // Do not replace the staged bundles if they are up to date, because another build may be reading them.
  if ((await stagedName()) === name) return true;
  await removeTree(IMAGE_BUNDLES);
  // The image gets its own cache of compiled code, because the cache only fits one build of Node.js.
  const filter = (path: string) => !path.startsWith(join(BUNDLES, name, 'code-'));
  await cp(join(BUNDLES, name), IMAGE_BUNDLES, { recursive: true, filter });
  await writeFile(join(IMAGE_BUNDLES, 'name'), name);
  return true;
}

export function stagedName(): Promise<string | undefined> {
  return readFile(join(IMAGE_BUNDLES, 'name'), 'utf8').catch(ifMissing);
}

if (import.meta.main) {
  const failures = await compile();
  if (failures.length > 0) throw new Error(failures.join('\n'));
}
