/**
 * Replaces a node's container and keeps its files. The command may be killed at any point.
 * Invariants
 *   REPLACE-1  a container gets the node's name only after it has all of the node's files
 *   REPLACE-2  the old container is removed only while another one has the node's name
 */
import { readdir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { errorMessage, ifMissing } from '@kubelab/component-base/errors';
import { run } from '../../run.ts';
import { copyChanges } from './copy-changes.ts';
import { docker } from './engine.ts';

/**
 * The suffixes of the two containers' names during a replacement. A node's name cannot contain an underscore.
 */
export const NEW_SUFFIX = '_new';
const OLD_SUFFIX = '_old';

/** Reports whether the container is part of a replacement, and therefore not a member of the lab. */
export function isTransient(container: string): boolean {
  return container.endsWith(NEW_SUFFIX) || container.endsWith(OLD_SUFFIX);
}

/**
 * Replaces the stopped container `name` with the one that `create` creates, and starts it. A failure leaves
 * the old one in place.
 */
export async function replaceNode(name: string, create: (name: string) => Promise<void>): Promise<void> {
  const [next, old] = [name + NEW_SUFFIX, name + OLD_SUFFIX];
  await create(next);
  const leftOut = await copyChanges(name, next).catch(async (error: unknown) => {
    await docker('rm', '--force', next);
    throw new Error(
      `cannot keep the files of ${name}, so its container was not replaced: ${errorMessage(error)}. ` +
        `Fix this and run the command again. To access the files, start the old container with "docker start ${name}"`,
      { cause: error },
    );
  });

  await docker('rename', name, old);
  await docker('rename', next, name);
  await docker('start', name).catch(async (error: unknown) => {
    // Without `--force`, this fails if the container has started after all.
    await docker('rm', name);
    await docker('rename', old, name);
    throw error;
  });
  await docker('rm', '--volumes', old);

  if (leftOut.length > 0)
    process.stderr.write(
      `warning: ${name}: your changes to ${shortList(leftOut)} were not kept, because the new image has a different version\n`,
    );
}

/**
 * Completes or undoes the replacements that were interrupted. `containers` are the names of all of the lab's
 * containers.
 */
export async function settleReplacements(containers: readonly string[]): Promise<void> {
  for (const container of containers.filter(isTransient)) {
    const name = container.slice(0, container.lastIndexOf('_'));
    if (container.endsWith(OLD_SUFFIX) && !containers.includes(name)) await docker('rename', container, name);
    else await docker('rm', '--force', '--volumes', container);
  }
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

function shortList(paths: readonly string[]): string {
  return paths.slice(0, 3).join(', ') + (paths.length > 3 ? ` and ${paths.length - 3} more files` : '');
}
