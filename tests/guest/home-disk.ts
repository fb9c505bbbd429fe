import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { PageBuild } from '../../packages/dashboard/src/server/page-build.ts';
import { bundleMembers } from '../../packages/lab/src/drivers/bundle-members.ts';
import { ensureImage } from '../../packages/lab/src/drivers/docker/image.ts';
import { startEngine } from '../support/engine.ts';
import { ROOT } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import { host } from './cache.ts';
import { makeDisk, USER } from './system-disk.ts';

const HOME = `/home/${USER.name}`;
export const CHECKOUT = `${HOME}/kubelab`;

/** The archives in the user's home. The second one is loaded just before the plug is pulled. */
export const ARCHIVES = {
  web: { name: TEST_IMAGE, path: `${HOME}/web.tar` },
  late: { name: 'kubelab-test/late:1', path: `${HOME}/late.tar` },
} as const;

/** The members' image, under the name by which the `docker` driver looks for it. */
export const MEMBERS_ARCHIVE = `${HOME}/members.tar`;

/** What the checkout has gathered on this machine, and a clone in the guest would not have. */
const LEFT_OUT = new Set(['.git', '.env', 'lab', 'labs', 'dist']);

/**
 * Makes the disk with the user's home. The guest has no network and a slow CPU, so the checkout comes with its dependencies, bundles and
 * page, and the members' image is built here.
 */
export async function makeHomeDisk(disk: string, hasImage: boolean): Promise<void> {
  const tree = `${disk}.tree`;
  const at = (path: string) => join(tree, path.slice(HOME.length));
  await mkdir(at(CHECKOUT), { recursive: true });
  await bundleMembers();
  assert.equal(await new PageBuild().finished(), 'built');
  if (hasImage) await saveImage(at(MEMBERS_ARCHIVE));
  const entries = (await readdir(ROOT)).filter((name) => !LEFT_OUT.has(name));
  await host('cp', '--archive', ...entries.map((name) => join(ROOT, name)), at(CHECKOUT));
  const busybox = findBusybox();
  assert.ok(busybox, 'no static busybox is installed');
  // The random bytes give each image a layer of its own.
  for (const { name, path } of Object.values(ARCHIVES))
    await writeTestImage(at(path), busybox, { name, fillBytes: 16 });
  const owner = `${USER.id}:${USER.id}`;
  await host('chown', '--recursive', '--no-dereference', owner, tree);
  await makeDisk(tree, disk, `root_owner=${owner}`);
}

async function saveImage(path: string): Promise<void> {
  const stopEngine = await startEngine();
  try {
    await host('docker', 'save', '--output', path, await ensureImage(() => undefined));
  } finally {
    await stopEngine();
  }
}
