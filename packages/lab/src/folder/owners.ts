/** Members that are containers run as root, and what they write into a lab's folder has to stay its user's to change and delete. */
import { lchown, lstat, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '@kubelab/component-base';
import { hasCode } from '../files.ts';

/**
 * Gives the folder and all that is in it to the owner of `model`, and returns the first reason why an entry kept its owner. Folders that a
 * virtual machine shares with its host may refuse the change, and have the host's user as their owner anyway. In a rootless engine root is
 * the user, so nothing has to change.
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
      // A file that is being written may have been renamed meanwhile.
      if (!hasCode(error, 'ENOENT')) refusal ??= errorMessage(error);
    }
  };
  await give(folder);
  return refusal;
}

/** Whether the folder is or contains a folder of another user, which this one cannot empty. Root can empty any. */
export async function hasForeignFolder(path: string): Promise<boolean> {
  const own = process.getuid?.() ?? 0;
  const entry = await lstat(path).catch(() => undefined);
  if (own === 0 || entry?.isDirectory() !== true) return false;
  if (entry.uid !== own) return true;
  for (const name of await readdir(path)) if (await hasForeignFolder(join(path, name))) return true;
  return false;
}
