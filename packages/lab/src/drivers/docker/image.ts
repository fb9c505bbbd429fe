import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createHash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { expecting } from '@kubelab/component-base/errors';
import { CHECKOUT, ROOT } from '../../main-file.ts';
import { failingWith } from '../../run.ts';
import { docker, NO_SUCH_OBJECT, tryDocker } from './engine.ts';

const REPOSITORY = 'kubelab';
/** The base image of the members' image. The Dockerfile also references it. */
export const PUBLIC_BASE = 'node:26-trixie-slim';
/** What `dist` and the dashboard are built from. A package has the hashes of those sources instead. */
const BUILT_FROM =
  CHECKOUT === undefined
    ? ['dist/name', 'packages/dashboard/dist/sources.sha256']
    : ['scripts/package', 'package-lock.json'];
/** The sources of the image. Any change to them results in a new tag. */
const SOURCES = ['packages', 'proto', 'images', 'package.json', ...BUILT_FROM];
const BUILD = CHECKOUT === undefined ? 'dist/build-image.js' : 'images/build.ts';
/** Files that `.dockerignore` leaves out of the image. */
const LEFT_OUT = /\.test\.ts$|\.md$/;
/** The tag of an image that was built for a lab. */
const BUILT_TAG = /^kubelab:[0-9a-f]{12}(-systemd)?$/;
/** The tag suffix of images that include the packages for `--init systemd`. */
export const SYSTEMD_SUFFIX = '-systemd';
const NAME_FORMAT = '{{.Repository}}:{{.Tag}}';
const LINES_SHOWN = 30;

/**
 * Caches the build of each image variant. One build per process is enough, because all its labs run from the
 * same sources.
 */
const ensured = new Map<boolean, Promise<string>>();

/**
 * Returns the name and tag of the image that the lab's containers run. Builds the image from this checkout if
 * the Docker engine does not have it yet.
 */
export function ensureImage(tell: (line: string) => void, { hasSystemd = false } = {}): Promise<string> {
  const image =
    ensured.get(hasSystemd) ??
    build(tell, hasSystemd).catch((error: unknown) => {
      ensured.delete(hasSystemd);
      throw error;
    });
  ensured.set(hasSystemd, image);
  return image;
}

export async function imageName(): Promise<string> {
  return `${REPOSITORY}:${await sourceHash()}`;
}

async function build(tell: (line: string) => void, hasSystemd: boolean): Promise<string> {
  const current = await imageName();
  const image = hasSystemd ? current + SYSTEMD_SUFFIX : current;
  if ((await docker('image', 'inspect', image).catch(failingWith(NO_SUCH_OBJECT))) !== undefined)
    return image;
  tell(`building the image ${image}`);
  await buildImage(image, tell);
  // Remove outdated images. Docker does not remove an image that a container uses. Images built in the last
  // hour are also kept, because another checkout may be about to use them.
  const older = (await listImages(REPOSITORY, `${NAME_FORMAT}\t{{.CreatedSince}}`))
    .map((line) => line.split('\t'))
    .flatMap(([name = '', age = '']) =>
      BUILT_TAG.test(name) && !name.startsWith(current) && !/second|minute/.test(age) ? [name] : [],
    );
  // An image that cannot be removed now is tried again after the next build.
  if (older.length > 0) await tryDocker('rmi', ...older);
  return image;
}

async function buildImage(image: string, tell: (line: string) => void): Promise<void> {
  const build = spawn(process.execPath, [join(ROOT, BUILD), image], { stdio: ['ignore', 'pipe', 'pipe'] });
  createInterface({ input: build.stdout }).on('line', tell);
  const [said] = await Promise.all([text(build.stderr), once(build, 'close')]);
  if (build.exitCode === 0) return;
  // Show only the last lines: the build output is long, and the reason for a failure is at the end.
  const end = said.trim().split('\n').slice(-LINES_SHOWN).join('\n');
  throw new Error(`the image build failed; run "npm run images" for the full output. Last lines:\n${end}`);
}

/** Removes the images that `images/build.ts` made, except those that containers of another lab use. */
export async function removeImages(): Promise<void> {
  // Remove the base image last, because the other images are built on it.
  const own = [...(await listImages(REPOSITORY)), ...(await listImages(`${REPOSITORY}-base`))];
  for (const image of own)
    await docker('rmi', image).catch(failingWith(NO_SUCH_OBJECT, /conflict|in use|invalid reference/));
  await docker('image', 'prune', '--force', '--filter', 'label=kubelab.image');
}

async function listImages(repository: string, format = NAME_FORMAT): Promise<string[]> {
  return (await docker('images', '--format', format, repository)).split('\n').filter(Boolean);
}

/**
 * Hashes the names and contents of all source files, so that an edited checkout never runs from an old image.
 */
async function sourceHash(): Promise<string> {
  const hash = createHash('sha256');
  for (const source of SOURCES) {
    // Read synchronously, which is several times faster for thousands of small files.
    for (const path of await filesOf(join(ROOT, source)))
      hash.update(path.slice(ROOT.length)).update(readFileSync(path));
  }
  return hash.digest('hex').slice(0, 12);
}

async function filesOf(path: string): Promise<string[]> {
  const entries = await readdir(path, { recursive: true, withFileTypes: true }).catch(expecting('ENOTDIR'));
  if (entries === undefined) return [path];
  return entries
    .filter((entry) => entry.isFile() && !LEFT_OUT.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => !/\/node_modules\/|\/packages\/dashboard\/dist/.test(file.slice(ROOT.length)))
    .toSorted();
}
