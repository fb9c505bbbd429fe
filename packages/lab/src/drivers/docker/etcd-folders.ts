/**
 * Preserves etcd data folders when a node's container is replaced. Folders that a user has restored from a snapshot are not on a volume, so
 * etcd would otherwise start empty. During the replacement, they are stored as archives in the host folder `aside`. They are never unpacked
 * on the host.
 */
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { isWithin } from '../../core/mounts.ts';
import { run } from '../../run.ts';
import { docker } from './engine.ts';

/** Copies the etcd folders out of a stopped container. If this throws, the caller must not remove the container. */
export async function setEtcdFoldersAside(container: string, aside: string): Promise<void> {
  // A container that has never run is left over from a failed replacement. Return early to keep the archives from that attempt.
  if ((await docker('inspect', '--format', '{{.State.Status}}', container)).trim() === 'created') return;
  // This calls `run` directly, because on a busy machine `docker diff` can exceed the timeout of the `docker()` helper.
  const added: string[] = (await run(['docker', 'diff', container])).match(/(?<=^A ).+/gm) ?? [];
  const members = added.filter((path) => path.endsWith('/member'));
  // Copy the topmost folder that is not in the image, so that its parent folder is sure to exist in the new container.
  const folders = added.filter(
    (path) => members.some((member) => isWithin(member, path)) && !added.includes(posix.dirname(path)),
  );
  const draft = `${aside}.new`;
  await rm(draft, { recursive: true, force: true });
  for (const folder of folders) {
    await mkdir(draft, { recursive: true, mode: 0o700 });
    const archive = join(draft, encodeURIComponent(folder));
    await run(['sh', '-c', 'docker cp "$0" - >"$1"', `${container}:${folder}`, archive]);
  }
  await rm(aside, { recursive: true, force: true });
  if (folders.length > 0) await rename(draft, aside);
}

/** Copies the folders into a container that has not started yet. */
export async function putEtcdFoldersBack(container: string, aside: string): Promise<void> {
  for (const name of await readdir(aside)) {
    const parent = posix.dirname(decodeURIComponent(name));
    await run(['sh', '-c', 'docker cp - "$0" <"$1"', `${container}:${parent}`, join(aside, name)]);
  }
}
