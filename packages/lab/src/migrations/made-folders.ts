import { readdir, readFile, readlink, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expecting, harmless, ifMissing } from '@kubelab/component-base/errors';
import { membersOf } from '../core/plan.ts';
import type { Migration } from './migration.ts';

/** The first `netns` nodes created their mount points on the host, and listed them in their data folder. */
export const madeFolders: Migration = {
  async onFiles(plan, folder) {
    if (plan.driver !== 'netns') return;
    for (const { name } of membersOf(plan, 'node')) await removeMadeFolders(folder.data(name));
  },
};

/**
 * Keeps folders that are in use or not empty. Removing a node calls this too, because its lab may never
 * start.
 */
export async function removeMadeFolders(data: string): Promise<void> {
  const list = (await readFile(join(data, 'made-folders'), 'utf8').catch(ifMissing)) ?? '';
  for (const line of list.split('\n').filter(Boolean)) {
    const [top = '', lowest = ''] = line.split('\t');
    for (let path = lowest; path.length >= top.length; path = dirname(path)) {
      // Keep a folder that another node has mounted, because removing it would break that mount.
      if (await isMounted(path)) break;
      await rmdir(path).catch(harmless('the folder is kept, and therefore so are its parents'));
    }
  }
}

/** Reports whether the path is mounted in any process's mount namespace, such as another node's. */
async function isMounted(path: string): Promise<boolean> {
  const seen = new Set<string>();
  for (const pid of await readdir('/proc')) {
    if (!/^\d+$/.test(pid)) continue;
    // The process may have exited.
    const namespace =
      (await readlink(`/proc/${pid}/ns/mnt`).catch(expecting('ENOENT', 'ESRCH', 'EACCES', 'EPERM'))) ?? '';
    if (namespace === '' || seen.has(namespace)) continue;
    seen.add(namespace);
    const mounts =
      (await readFile(`/proc/${pid}/mountinfo`, 'utf8').catch(expecting('ENOENT', 'ESRCH', 'EINVAL'))) ?? '';
    if (mounts.split('\n').some((line) => line.split(' ')[4] === path)) return true;
  }
  return false;
}
