/**
 * Brings the files that earlier releases left on a node into today's form. The steps run on the node at each
 * start, because a Compose lab has no `lab.json` that could count them. Each can be interrupted and repeated.
 */
import { lstat, mkdir, readdir, readFile, readlink, rename, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { expecting, ifMissing } from '@kubelab/component-base/errors';

/** Releases before 0.6.0 mounted the folder `plugins` at /var/lib/kubelet. */
export async function movePluginFolder(data: string): Promise<void> {
  await moveContents(join(data, 'plugins'), join(data, 'kubelet'));
}

/** Releases before 0.7.0 linked root's kubeconfig to `admin.conf`, which a command could then overwrite. */
export async function unlinkKubeconfig(admin: string, own: string): Promise<void> {
  if ((await readlink(own).catch(expecting('ENOENT', 'EINVAL'))) !== admin) return;

  const text = await readFile(admin, 'utf8').catch(ifMissing);
  if (text !== undefined) await replaceFile(own, text, { mode: 0o600 });
}

/** Merges one folder into another. A file that both have stays where it is. */
async function moveContents(from: string, to: string): Promise<void> {
  for (const entry of (await readdir(from, { withFileTypes: true }).catch(ifMissing)) ?? []) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    const existing = await lstat(target).catch(ifMissing);
    await mkdir(to, { recursive: true });
    // A mount point cannot be moved, and neither can a file into a mount.
    if (existing === undefined) await rename(source, target).catch(expecting('EBUSY', 'EXDEV'));
    else if (existing.isDirectory() && entry.isDirectory()) await moveContents(source, target);
  }

  await rmdir(from).catch(expecting('ENOENT', 'ENOTEMPTY', 'EBUSY'));
}
