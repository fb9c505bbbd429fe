import { existsSync, globSync } from 'node:fs';
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { sourcesHash as bundlesHash } from '../packages/lab/src/drivers/bundle-members.ts';
import { authoritiesOfCheckout } from '../packages/lab/src/folder/authorities.ts';
import { sourcesHash as pageHash, STAMP_FILE } from '../packages/dashboard/src/server/page-build.ts';
import { IMAGE_BUNDLES, stagedName } from './compile.ts';

/**
 * The first step of the image's build, before any package is installed: `node images/sort-context.ts FOLDER`. It mends the context in
 * place, and writes what later stages depend on into `manifests`, `machine` and `steps` of the folder.
 */
const ROOT = resolve(import.meta.dirname, '..');
const PAGE = join(ROOT, 'packages/dashboard/dist');
const [target = '/sorted'] = process.argv.slice(2);
const textOf = (path: string) => readFile(resolve(ROOT, path), 'utf8').catch(() => '');

// A shell takes the CR of a file from Windows for a part of each line's last word.
for (const script of globSync('{images,packages}/**/*.sh', { cwd: ROOT }))
  await writeFile(join(ROOT, script), (await textOf(script)).replaceAll('\r\n', '\n'));

for (const file of globSync(['package.json', 'package-lock.json', 'packages/*/package.json'], { cwd: ROOT }))
  await cp(join(ROOT, file), join(target, 'manifests', file));

// `npm run images` has written the machine's settings into `.cache/machine`. The others are put into the checkout by hand.
await mkdir(join(target, 'machine'));
const authorities = [await textOf('.cache/machine/authorities.pem'), ...authoritiesOfCheckout()];
await writeFile(join(target, 'machine/authorities.pem'), authorities.join(''));
const npmrc = [await textOf('.npmrc'), await textOf('.cache/machine/npmrc')];
await writeFile(join(target, 'machine/npmrc'), npmrc.join('\n'));
await rm(join(ROOT, '.npmrc'), { force: true });

// A page or bundles of earlier sources must not get into the image.
const isCurrent = new Map([
  [PAGE, (await textOf(join(PAGE, STAMP_FILE))) === pageHash()],
  [IMAGE_BUNDLES, (await stagedName()) === bundlesHash()],
]);
await mkdir(join(target, 'steps'));
for (const [folder] of [...isCurrent].filter(([, current]) => !current)) {
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  // A base with the dependencies in it has no npm. Its members run their sources, and the lab has no page.
  if (!existsSync(join(ROOT, 'node_modules'))) await writeFile(join(target, 'steps/compile'), '');
}
