import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { PageBuild } from '../../packages/dashboard/src/server/page-build.ts';
import { bundleMembers } from '../../packages/lab/src/drivers/bundle-members.ts';
import { ensureImage } from '../../packages/lab/src/drivers/docker/image.ts';
import { startEngine } from '../support/engine.ts';
import { ROOT } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import type { Architecture } from './architecture.ts';
import { arm64Dependencies } from './arm64-files.ts';
import { host } from './cache.ts';
import { makeDisk, USER } from './system-disk.ts';

const HOME = `/home/${USER.name}`;
export const CHECKOUT = `${HOME}/kubelab`;

/** The archives in the user's home. The second one is loaded just before the simulated power failure. */
export const ARCHIVES = {
  web: { name: TEST_IMAGE, path: `${HOME}/web.tar` },
  late: { name: 'kubelab-test/late:1', path: `${HOME}/late.tar` },
} as const;

/** The node image, with the name that the `docker` driver looks for. */
export const MEMBERS_ARCHIVE = `${HOME}/members.tar`;
/** The node image with the additional packages for `--init systemd`. */
export const SYSTEMD_ARCHIVE = `${HOME}/members-systemd.tar`;

/** Selects which node image archives are put into the user's home folder. */
export interface HomeImages {
  readonly hasImage?: boolean;
  readonly hasSystemdImage?: boolean;
}

/** The directory where Node and npm are installed in the arm64 guest. */
export const NODE_PREFIX = `${HOME}/local`;

/** Local files and folders that are not copied to the guest, because a fresh clone would not have them. */
const LEFT_OUT = new Set(['.git', '.env', 'lab', 'labs', 'dist']);

/**
 * Creates the disk for the user's home directory. The guest has no network and a slow CPU, so everything is
 * prepared on the host: the checkout's dependencies, the bundles, the dashboard and the node image.
 */
export async function makeHomeDisk(
  disk: string,
  { hasImage = false, hasSystemdImage = false }: HomeImages,
  architecture: Architecture,
): Promise<void> {
  const tree = `${disk}.tree`;
  const at = (path: string) => join(tree, path.slice(HOME.length));
  await mkdir(at(CHECKOUT), { recursive: true });
  await bundleMembers();
  assert.equal(await new PageBuild().finished(), 'built');
  if (hasImage) await saveImage(at(MEMBERS_ARCHIVE), false);
  if (hasSystemdImage) await saveImage(at(SYSTEMD_ARCHIVE), true);
  await (architecture === 'arm64' ? addArm64Files(at) : addNativeFiles(at));
  const owner = `${USER.id}:${USER.id}`;
  await host('chown', '--recursive', '--no-dereference', owner, tree);
  // Write a marker file so that `kubelab` uses the bundles from its first command on. Running from the
  // sources would take minutes.
  if (architecture === 'arm64')
    await host('sed', '--in-place', `1c ${CHECKOUT}`, at(`${CHECKOUT}/.cache/members/current/checked`));
  await makeDisk(tree, disk, `root_owner=${owner}`);
}

/** Maps a path in the guest to its location on the host. */
type Place = (path: string) => string;

async function copyCheckout(at: Place, ...leftOut: readonly string[]): Promise<void> {
  const entries = (await readdir(ROOT)).filter((name) => !LEFT_OUT.has(name) && !leftOut.includes(name));
  await host('cp', '--archive', ...entries.map((name) => join(ROOT, name)), at(CHECKOUT));
}

async function addNativeFiles(at: Place): Promise<void> {
  await copyCheckout(at);
  // The guest has no Node.js of its own.
  await host('cp', '--remove-destination', process.execPath, at(`${CHECKOUT}/node_modules/.bin/node`));
  const busybox = findBusybox();
  assert.ok(busybox, 'no static busybox is installed');
  // The random bytes give each image a layer of its own.
  for (const { name, path } of Object.values(ARCHIVES))
    await writeTestImage(at(path), busybox, { name, fillBytes: 16 });
}

/**
 * Only the bundles are copied from the checkout's cache, because the other programs in it are built for the
 * host's architecture.
 */
async function addArm64Files(at: Place): Promise<void> {
  const dependencies = await arm64Dependencies();
  await copyCheckout(at, 'node_modules', '.cache');
  await mkdir(at(`${CHECKOUT}/.cache`));
  await host('cp', '--archive', join(ROOT, '.cache/members'), at(`${CHECKOUT}/.cache`));
  await host('cp', '--archive', join(dependencies, 'checkout/node_modules'), at(CHECKOUT));
  await host('cp', '--archive', join(dependencies, 'local'), at(NODE_PREFIX));
}

async function saveImage(path: string, hasSystemd: boolean): Promise<void> {
  const stopEngine = await startEngine();
  try {
    await host('docker', 'save', '--output', path, await ensureImage(() => undefined, { hasSystemd }));
  } finally {
    await stopEngine();
  }
}
