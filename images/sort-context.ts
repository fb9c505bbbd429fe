/**
 * The first step of an image build from a checkout, when no npm package is installed yet. It fixes up the
 * build context in place, and writes the inputs of later build stages to `/manifests` and `/steps`.
 */
import { existsSync, globSync } from 'node:fs';
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '../packages/component-base/src/errors.ts';
import { sourcesHash as pageHash, STAMP_FILE } from '../packages/dashboard/src/server/page-build.ts';
import { isDistCurrent } from '../packages/lab/src/drivers/bundle-members.ts';
import { authoritiesOfCheckout } from '../packages/lab/src/folder/authorities.ts';

const textOf = async (path: string) => (await readFile(path, 'utf8').catch(ifMissing)) ?? '';

// A checkout on Windows may have CRLF line endings, which break shell scripts.
for (const script of globSync('{images,packages}/**/*.{sh,bash}'))
  await writeFile(script, (await textOf(script)).replaceAll('\r\n', '\n'));

for (const file of globSync(['package.json', 'package-lock.json', 'packages/*/package.json']))
  await cp(file, join('/manifests', file));

// Combine the certificates and npm settings from two sources: `.cache/machine`, which `npm run images`
// writes, and files that users add to the checkout by hand.
await mkdir('.cache/machine', { recursive: true });
const authorities = [await textOf('.cache/machine/authorities.pem'), ...authoritiesOfCheckout()];
await writeFile('.cache/machine/authorities.pem', authorities.join(''));
const npmrc = [await textOf('.npmrc'), await textOf('.cache/machine/npmrc')];
await writeFile('.cache/machine/npmrc', npmrc.join('\n'));
await rm('.npmrc', { force: true });

// An outdated bundle or dashboard must not end up in the image.
const isPageCurrent = (await textOf(join('packages/dashboard/dist', STAMP_FILE))) === pageHash();
if (!isPageCurrent || !isDistCurrent()) {
  // Only the base image that is copied from a machine's programs brings the dependencies. It has no npm.
  if (existsSync('node_modules'))
    throw new Error('this base image cannot compile the changed sources: run "npm run images" in the clone');
  await writeFile('/steps/compile', '');
}
