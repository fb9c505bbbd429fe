/**
 * Preserves etcd data folders when a node's container is replaced. A folder that the user has restored from a snapshot is not on a volume,
 * so it would be lost and etcd would start empty.
 *
 * During the replacement, the folders are kept as archives in the host folder `aside`. The archives are never unpacked on the host.
 */
import { mkdir, readdir, rename } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { isWithin } from '../../core/mounts.ts';
import { run } from '../../run.ts';
import { docker } from './engine.ts';

/** Copies the etcd folders out of a stopped container. If this throws, the caller must not remove the container. */
export async function setEtcdFoldersAside(container: string, aside: string): Promise<void> {
  // If the container has never run, an earlier attempt to recreate it failed. Return early to keep the archives that were saved in that
  // attempt.
  if ((await docker('inspect', '--format', '{{.State.Status}}', container)).trim() === 'created') return;
  // This calls `run` directly, because on a busy machine `docker diff` can exceed the timeout of the `docker()` helper.
  const added: string[] = (await run(['docker', 'diff', container])).match(/(?<=^A ).+/gm) ?? [];
  const members = added.filter((path) => path.endsWith('/member'));
  // Copy each data folder from its topmost ancestor that the container added. The parent of that ancestor is in the image, so it also
  // exists in the new container.
  const folders = added.filter(
    (path) => members.some((member) => isWithin(member, path)) && !added.includes(posix.dirname(path)),
  );
  const draft = `${aside}.new`;
  await removeTree(draft);
  for (const folder of folders) {
    await mkdir(draft, { recursive: true, mode: 0o700 });
    const archive = join(draft, encodeURIComponent(folder));
    await run(['sh', '-c', 'docker cp "$0" - >"$1"', `${container}:${folder}`, archive]);
  }
  await removeTree(aside);
  if (folders.length > 0) await rename(draft, aside);
}

/** Copies the folders into a container that has not started yet. */
export async function putEtcdFoldersBack(container: string, aside: string): Promise<void> {
  for (const name of await readdir(aside)) {
    const parent = posix.dirname(decodeURIComponent(name));
    await run(['sh', '-c', 'docker cp - "$0" <"$1"', `${container}:${parent}`, join(aside, name)]);
  }
}
