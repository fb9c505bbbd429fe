import { existsSync, globSync } from 'node:fs';
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { ifMissing } from '../packages/component-base/src/errors.ts';
import { removeTree } from '../packages/component-base/src/remove-tree.ts';
import { sourcesHash as bundlesHash } from '../packages/lab/src/drivers/bundle-members.ts';
import { authoritiesOfCheckout } from '../packages/lab/src/folder/authorities.ts';
import { sourcesHash as pageHash, STAMP_FILE } from '../packages/dashboard/src/server/page-build.ts';
import { IMAGE_BUNDLES, stagedName } from './compile.ts';

/**
 * Prepares the Docker build context. Usage: `node images/sort-context.ts FOLDER`.
 *
 * The script fixes up the context in place, and writes the inputs of later build stages to the `manifests`,
 * `machine` and `steps` subfolders of FOLDER. It is the first build step, so no npm packages are installed
 * yet.
 */
const ROOT = resolve(import.meta.dirname, '..');
const PAGE = join(ROOT, 'packages/dashboard/dist');
const [target = '/sorted'] = process.argv.slice(2);
const textOf = async (path: string) => (await readFile(resolve(ROOT, path), 'utf8').catch(ifMissing)) ?? '';

// A checkout on Windows may have CRLF line endings, which break shell scripts.
for (const script of globSync('{images,packages}/**/*.sh', { cwd: ROOT }))
  await writeFile(join(ROOT, script), (await textOf(script)).replaceAll('\r\n', '\n'));

for (const file of globSync(['package.json', 'package-lock.json', 'packages/*/package.json'], { cwd: ROOT }))
  await cp(join(ROOT, file), join(target, 'manifests', file));

// Combine the certificates and npm settings from two sources: `.cache/machine`, which `npm run images`
// writes, and files that users add to the checkout by hand.
await mkdir(join(target, 'machine'));
const authorities = [await textOf('.cache/machine/authorities.pem'), ...authoritiesOfCheckout()];
await writeFile(join(target, 'machine/authorities.pem'), authorities.join(''));
const npmrc = [await textOf('.npmrc'), await textOf('.cache/machine/npmrc')];
await writeFile(join(target, 'machine/npmrc'), npmrc.join('\n'));
await rm(join(ROOT, '.npmrc'), { force: true });

// An outdated dashboard build or outdated bundles must not end up in the image.
const isCurrent = new Map([
  [PAGE, (await textOf(join(PAGE, STAMP_FILE))) === pageHash()],
  [IMAGE_BUNDLES, (await stagedName()) === bundlesHash()],
]);
await mkdir(join(target, 'steps'));
for (const [folder] of [...isCurrent].filter(([, current]) => !current)) {
  await removeTree(folder);
  await mkdir(folder, { recursive: true });
  // Request the compile step, unless the base image already includes the dependencies. Such an image has no
  // npm, so it cannot compile. Its components then run from source, and the lab has no dashboard.
  if (!existsSync(join(ROOT, 'node_modules'))) await writeFile(join(target, 'steps/compile'), '');
}
