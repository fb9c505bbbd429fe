/** Keeps a checkout's bundle up to date with its sources. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { readlink, rename, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify, stripVTControlCharacters } from 'node:util';
import { lastError } from '../core/last-error.ts';
import { BUNDLE, BUNDLER, BUNDLES, CHECKOUT, DIST, ROOT } from '../main-file.ts';

/** The image build loads this file before any package is installed, so it cannot import the shared helper. */
const harmless = (_reason: string) => () => undefined;

/** The sources of the bundle. The launcher gets this list from the file `checked`. */
export const SOURCES = [
  'packages/*/src',
  'packages/*/package.json',
  'scripts/package',
  'images/*.ts',
  'package.json',
  'package-lock.json',
];
/** Some file systems round file timestamps down by up to this much. */
const FILE_TIME_MS = 2000;

/**
 * Rebuilds the bundles that lab members run from, if the checkout's sources have changed since the last
 * build.
 */
export async function bundleMembers(): Promise<void> {
  if (process.env['KUBELAB_SOURCES'] !== undefined || CHECKOUT === undefined) return;
  // If this process runs from the bundle, the `kubelab` script has already checked the bundles, or marked
  // them as edited.
  if (process.argv[1] === join(BUNDLE, 'kubelab.js')) return;
  const before = new Date(Date.now() - FILE_TIME_MS);
  const hash = sourcesHash();
  if (((await readlink(BUNDLE).catch(harmless('the bundles are rebuilt'))) ?? '') !== hash)
    await runBundler(hash);
  await markChecked(hash, before).catch(harmless('without the marker, kubelab runs from source'));
}

/**
 * Writes a marker file next to the bundles. It contains the checkout's path and the list of sources, and its
 * timestamp records when the bundles were last known to be up to date.
 */
async function markChecked(hash: string, time: Date): Promise<void> {
  await rm(join(BUNDLES, hash, 'edited'), { force: true });
  const own = join(BUNDLES, `checked.${process.pid}`);
  await writeFile(own, `${ROOT}\n${SOURCES.join(' ')}\n`);
  await utimes(own, time, time);
  try {
    await rename(own, join(BUNDLES, hash, 'checked'));
  } finally {
    await rm(own, { force: true });
  }
}

async function runBundler(hash: string): Promise<void> {
  // The bundler runs in a process of its own, so that its memory is freed afterwards.
  const words = [BUNDLER, hash];
  try {
    await promisify(execFile)(process.execPath, words);
  } catch (error) {
    // Fall back to running from source. Child processes inherit this variable, so they do the same.
    //
    // Bundling can fail if the checkout is read-only, or if npm did not install the bundler because NODE_ENV
    // was `production`.
    process.env['KUBELAB_SOURCES'] = '1';
    await markEdited();
    const { stderr = '' } = error as { readonly stderr?: string };
    const reason = lastError(stripVTControlCharacters(stderr).split('\n'));
    process.stderr.write(`bundling failed, so components start from source, which is slower: ${reason}\n`);
  }
}

/** Makes every process that is started from the current bundles load the sources instead. */
export async function markEdited(): Promise<void> {
  await writeFile(join(BUNDLE, 'edited'), '').catch(harmless('there are no bundles, or no edits'));
}

/** Returns the hash of the current sources, which is also the name of their bundle folder. */
export function sourcesHash(): string {
  const hash = createHash('sha256');
  const patterns = SOURCES.map((path) => (path.includes('.') ? path : `${path}/**/*.{ts,json}`));
  const files = globSync(patterns, { cwd: ROOT }).filter((file) => !file.endsWith('.test.ts'));
  for (const file of files.toSorted()) hash.update(`${file}\0`).update(readFileSync(join(ROOT, file)));
  return hash.digest('hex').slice(0, 16);
}

/** Reports whether the checkout's `dist` was built from the current sources. */
export function isDistCurrent(): boolean {
  const name = join(DIST, 'name');
  return existsSync(name) && readFileSync(name, 'utf8') === sourcesHash();
}
