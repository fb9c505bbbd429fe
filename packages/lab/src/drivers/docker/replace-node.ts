/**
 * Replaces a node's container and keeps its files. The command may be killed at any point.
 * Invariants
 *   REPLACE-1  a container gets the node's name only after a check that it has all of the node's files
 *   REPLACE-2  the old container is removed only while another one has the node's name
 *   REPLACE-3  an attempt that is undone leaves no files for the next one
 */
import { readdir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { errorMessage, ifMissing } from '@kubelab/component-base/errors';
import { run } from '../../run.ts';
import {
  type Container,
  HELPER_SUFFIX,
  inspectContainer,
  isKeptVolume,
  mountOf,
  shortList,
} from './container-files.ts';
import { copyChanges, HidingMountError, REPLACED } from './copy-changes.ts';
import { docker } from './engine.ts';

/**
 * The suffixes of the two containers' names during a replacement. A node's name cannot contain an underscore.
 */
export const NEW_SUFFIX = '_new';
const OLD_SUFFIX = '_old';
/** A volume's label with the ID of the container whose files were copied into it. */
const COPY_OF = 'kubelab.copy-of';

/** Reports whether the container is part of a replacement, and therefore not a member of the lab. */
export function isTransient(container: string): boolean {
  return [NEW_SUFFIX, OLD_SUFFIX, HELPER_SUFFIX].some((suffix) => container.endsWith(suffix));
}

/**
 * Replaces the stopped container `name` with the one that `create` creates, and starts it. A failure leaves
 * the old one in place.
 */
export async function replaceNode(name: string, create: (name: string) => Promise<void>): Promise<void> {
  const [next, old] = [name + NEW_SUFFIX, name + OLD_SUFFIX];
  const newVolumes = await createWithNewVolumes(name, next, create);

  const [from, to] = await Promise.all([inspectContainer(name), inspectContainer(next)]);
  const leftOut = await copyChanges(from, to).catch(async (error: unknown) => {
    await discard(next, newVolumes);
    if (error instanceof HidingMountError) throw new Error(`${name}: ${error.message}`, { cause: error });
    throw new Error(
      `cannot keep the files of ${name}, so its container was not replaced: ${errorMessage(error)}. ` +
        `Fix this and run the command again. If the node is stopped and you need its files, run "docker start ${name}"`,
      { cause: error },
    );
  });

  await docker('rename', name, old);
  await docker('rename', next, name);
  await docker('start', name).catch(async (error: unknown) => {
    // Without `--force`, this fails if the container has started after all.
    await docker('rm', name);
    await docker('rename', old, name);
    await removeVolumes(newVolumes);
    throw error;
  });
  await docker('rm', '--volumes', old);

  if (leftOut.length > 0)
    process.stderr.write(
      `${name}: the new image has another version of ${shortList(leftOut)}, so yours is now in ${REPLACED}\n`,
    );
}

/**
 * Completes or undoes the replacements that were interrupted. `containers` are the names of all of the lab's
 * containers.
 */
export async function settleReplacements(containers: readonly string[]): Promise<void> {
  const withSuffix = (suffix: string) =>
    containers.filter((each) => each.endsWith(suffix)).map((each) => each.slice(0, -suffix.length));
  for (const name of withSuffix(HELPER_SUFFIX)) await docker('rm', '--force', name + HELPER_SUFFIX);

  for (const name of withSuffix(OLD_SUFFIX))
    if (containers.includes(name)) await docker('rm', '--force', '--volumes', name + OLD_SUFFIX);
    else await docker('rename', name + OLD_SUFFIX, name);

  for (const name of withSuffix(NEW_SUFFIX)) {
    const hasOld = containers.includes(name) || containers.includes(name + OLD_SUFFIX);
    await discard(name + NEW_SUFFIX, hasOld ? (await addedVolumes(name, name + NEW_SUFFIX)).copies : []);
  }
}

/**
 * Creates `next`, and returns its volumes that will hold nothing but copies of the files of `name`. They are
 * empty, and have a label by which a later command recognizes them if this one is killed.
 */
async function createWithNewVolumes(
  name: string,
  next: string,
  create: (name: string) => Promise<void>,
): Promise<string[]> {
  const existing = (await docker('volume', 'ls', '--quiet')).split('\n');
  await create(next);
  const { id, added, copies } = await addedVolumes(name, next);
  // An earlier attempt may have filled its volumes with files that have changed since.
  const volumes = added.filter((volume) => !existing.includes(volume) || copies.includes(volume));
  if (volumes.length === 0) return [];

  // The labels of a volume cannot be changed, so it is recreated.
  const labels = await labelsOf(volumes);
  await discard(next, volumes);
  for (const [index, volume] of volumes.entries()) {
    const pairs = Object.entries({ ...labels[index], [COPY_OF]: id });
    await docker('volume', 'create', ...pairs.map((pair) => `--label=${pair.join('=')}`), volume);
  }
  await create(next);
  return volumes;
}

/**
 * Returns the volumes that `next` has for folders that `name` has in its own file system. Only those in
 * `copies` may be deleted: another one may hold the only copy of an earlier container's files.
 */
async function addedVolumes(name: string, next: string) {
  const [from, to] = await Promise.all([inspectContainer(name), inspectContainer(next)]);
  const added = to.mounts
    .filter((mount) => isKeptVolume(mount) && mountOf(from, mount.Destination) === undefined)
    .map(({ Name }) => Name);
  const labels = await labelsOf(added);
  return { id: from.id, added, copies: added.filter((_, index) => labels[index]?.[COPY_OF] === from.id) };
}

async function labelsOf(volumes: readonly string[]): Promise<Container['labels'][]> {
  if (volumes.length === 0) return [];
  const lines = await docker('volume', 'inspect', '--format={{json .Labels}}', ...volumes);
  return lines
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Container['labels']);
}

async function discard(container: string, volumes: readonly string[]): Promise<void> {
  await docker('rm', '--force', '--volumes', container);
  await removeVolumes(volumes);
}

async function removeVolumes(volumes: readonly string[]): Promise<void> {
  if (volumes.length > 0) await docker('volume', 'rm', ...volumes);
}

/**
 * Up to version 0.5.0, an interrupted replacement left restored etcd data as archives in a folder of the
 * host.
 */
export async function restoreEtcdArchives(container: string, folder: string): Promise<void> {
  for (const name of (await readdir(folder).catch(ifMissing)) ?? []) {
    const parent = posix.dirname(decodeURIComponent(name));
    await run(['sh', '-c', 'docker cp - "$0" <"$1"', `${container}:${parent}`, join(folder, name)]);
  }
}
