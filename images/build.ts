/**
 * Builds the container image for kubelab's components: `npm run images`, or `dist/build-image.js` in the
 * installed package. It uses this machine's proxies, certificate authorities and npm registry. If the
 * container engine cannot pull the Node.js image, a base image is built locally.
 */
import { cp, mkdir, mkdtempDisposable, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage, ifMissing } from '@kubelab/component-base/errors';
import { composeImage } from '../packages/lab/src/compose/file.ts';
import { PUBLIC_BASE } from '../packages/lab/src/drivers/docker/image.ts';
import { privateAuthorities } from '../packages/lab/src/folder/authorities.ts';
import { takeTurn } from '../packages/lab/src/lock.ts';
import { CHECKOUT, ROOT } from '../packages/lab/src/main-file.ts';
import { run, tryRun } from '../packages/lab/src/run.ts';
import { baseImage } from './base.ts';
import { buildImage } from './docker-build.ts';
import { writeMachineSettings } from './npm-settings.ts';

const ENV_FILE = join(ROOT, '.env');
const OWN_BASE_LINE = /^NODE_BASE=kubelab-base:/;
const tell = (line: string) => process.stdout.write(`${line}\n`);
const warn = (error: unknown) => process.stderr.write(`${errorMessage(error)}\n`);

export async function main([image = composeImage()]: readonly string[]): Promise<void> {
  try {
    await (CHECKOUT === undefined ? fromPackage(image) : fromCheckout(image));
  } catch (error) {
    warn(error);
    process.exitCode = 1;
  }
}

async function fromCheckout(image: string): Promise<void> {
  // Two builds from one checkout would replace each other's files in the build context.
  await using _turn = await takeTurn(join(ROOT, '.cache/image-build'), () =>
    tell('waiting for another build'),
  );
  // A failure is not fatal, because the Docker build compiles whatever is missing.
  await run([process.execPath, join(ROOT, 'scripts/package/build.ts')]).catch(warn);
  const npmUrls = await writeMachineSettings();
  await build(ROOT, image, await chooseBase(), npmUrls);
}

/** The build context is a copy of the package, which may be read-only, with the machine's certificates. */
async function fromPackage(image: string): Promise<void> {
  await using context = await mkdtempDisposable(join(tmpdir(), 'kubelab-image-'));
  await cp(ROOT, context.path, { recursive: true });
  await mkdir(join(context.path, '.cache/machine'), { recursive: true });
  await writeFile(join(context.path, '.cache/machine/authorities.pem'), privateAuthorities().join(''));
  await build(context.path, image, process.env['NODE_BASE'] || (await baseImage(tell)), []);
}

async function build(context: string, image: string, base: string, npmUrls: string[]): Promise<void> {
  tell(`building ${image} on ${base}; the first time this takes a few minutes`);
  if (await buildImage(context, { dockerfile: 'images/Dockerfile', image, base, npmUrls })) {
    tell(`${image} built on ${base}`);
    await removeSuperseded(base);
  } else process.exitCode = 1;
}

/**
 * Returns the base image. If the user has set `NODE_BASE` in the shell or in `.env`, that value is used.
 * Otherwise this function picks an image and updates the line that kubelab manages in `.env`. The file's
 * other lines are not changed.
 */
async function chooseBase(): Promise<string> {
  const text = (await readFile(ENV_FILE, 'utf8').catch(ifMissing)) ?? '';
  const lines = text.split('\n').filter((line) => !OWN_BASE_LINE.test(line));
  const others = lines.join('\n').trimEnd();
  const given = process.env['NODE_BASE'] || /^\s*NODE_BASE=["']?([^\s"']+)/m.exec(others)?.[1];
  if (given !== undefined) return given;
  const base = await baseImage(tell);
  const wanted = [others, base === PUBLIC_BASE ? '' : `NODE_BASE=${base}`].filter(Boolean).join('\n');
  if (wanted === '') await rm(ENV_FILE, { force: true });
  else if (wanted !== text.trimEnd()) await writeFile(ENV_FILE, `${wanted}\n`);
  return base;
}

/**
 * Removes outdated base images, and untagged images older than a day. The engine keeps those that are still
 * in use.
 */
async function removeSuperseded(base: string): Promise<void> {
  // Keep untagged images for a day, because the classic builder uses them as its cache.
  const filters = ['--filter', 'label=kubelab.image', '--filter', 'until=24h'];
  // The build has succeeded. Whatever these commands fail to remove is tried again after the next one.
  await tryRun(['docker', 'image', 'prune', '--force', ...filters]);
  const bases = await tryRun(['docker', 'images', '--format', '{{.Repository}}:{{.Tag}}', 'kubelab-base']);
  for (const name of bases?.split('\n') ?? [])
    if (name !== '' && name !== base) await tryRun(['docker', 'rmi', name]);
}

if (import.meta.main) await main(process.argv.slice(2));
