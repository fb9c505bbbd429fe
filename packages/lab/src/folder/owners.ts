/**
 * Containers run as root, but the user must still be able to change and delete what they write to the lab's
 * folder.
 */
import { lchown, lstat, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, ifMissing } from '@kubelab/component-base';
import { hasCode } from '../files.ts';

/**
 * Recursively gives `folder` the same owner as the path `model`. Returns the first error, if any.
 *
 * This may fail in a folder that a virtual machine shares with its host, but such a folder already belongs to
 * the host's user. With a rootless engine nothing has to change, because root in a container is the host's
 * user.
 */
export async function giveToOwnerOf(model: string, folder: string): Promise<string | undefined> {
  const { uid, gid } = await stat(model);
  let refusal: string | undefined;
  const give = async (path: string): Promise<void> => {
    try {
      const entry = await lstat(path);
      if (entry.isDirectory()) for (const name of await readdir(path)) await give(join(path, name));
      if (entry.uid !== uid) await lchown(path, uid, gid);
    } catch (error) {
      // Ignore a missing file: another process may have been writing it, and renamed it after the folder was
      // listed.
      if (!hasCode(error, 'ENOENT')) refusal ??= errorMessage(error);
    }
  };
  await give(folder);
  return refusal;
}

/**
 * Reports whether `path` or any folder below it belongs to another user, so that the current user cannot
 * empty it. Always false for root.
 */
export async function hasForeignFolder(path: string): Promise<boolean> {
  const own = process.getuid?.() ?? 0;
  const entry = await lstat(path).catch(ifMissing);
  if (own === 0 || entry?.isDirectory() !== true) return false;
  if (entry.uid !== own) return true;
  for (const name of await readdir(path)) if (await hasForeignFolder(join(path, name))) return true;
  return false;
}
