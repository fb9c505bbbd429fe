import { randomUUID } from 'node:crypto';
import { lstatSync } from 'node:fs';
import { appendFile, chmod, realpath, rm, stat, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { renameDurably } from '@kubelab/component-base/durable-files';
import { expecting, ifMissing, naming } from '@kubelab/component-base/errors';

/**
 * Writes a file with mode 0600 to a path that the user has chosen. A regular file is replaced atomically, and
 * symlinks to it are preserved. Devices, pipes and bind mounts are written in place, because a rename would
 * destroy them or fail. `prepare` can change the new file's owner and mode before the rename.
 */
export async function writeUserFile(
  path: string,
  text: string,
  prepare?: (unfinished: string) => Promise<void>,
): Promise<void> {
  const stream = ownStream(path);
  if (stream === 'stdout' || stream === 'stderr') return void process[stream].write(text);
  if (stream !== undefined) return await appendFile(path, text);
  const found = await stat(path).catch(ifMissing);
  if (found?.isBlockDevice() === true) throw new Error(`${path} is a block device, not a file`);
  if (found?.isFile() !== true && isTaken(path)) return await writeFile(path, text, { mode: 0o600 });
  const target = found === undefined ? path : await realpath(path);
  const unfinished = `${target}.${randomUUID()}`;
  try {
    await writeFile(unfinished, text, { flag: 'wx', mode: 0o600, flush: true }).catch(naming(path));
    await prepare?.(unfinished);
    await renameDurably(unfinished, target).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EBUSY') throw error;
      // The mounted file may belong to another user, and only the owner can change its mode.
      await chmod(target, (await stat(unfinished)).mode).catch(expecting('EPERM', 'ENOTSUP'));
      await writeFile(target, text, { flush: true }).catch(naming(path));
    });
  } finally {
    await rm(unfinished, { force: true });
  }
}

/**
 * Returns the stream of this process that a path such as `/dev/stdout` refers to, if any. Such a path must
 * not be replaced, even if the stream is redirected to a file.
 */
export function ownStream(path: string): 'stdout' | 'stderr' | 'other' | undefined {
  const name = /^\/(?:dev|dev\/fd|proc\/self\/fd)\/(stdout|stderr|stdin|\d+)$/.exec(resolve(path))?.[1];
  if (name === 'stdout' || name === '1') return 'stdout';
  if (name === 'stderr' || name === '2') return 'stderr';
  return name === undefined ? undefined : 'other';
}

/** Reports whether the path exists. Unlike `pathExists`, it also returns true for a dangling symlink. */
export function isTaken(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}
