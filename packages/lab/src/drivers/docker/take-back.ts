import { join } from 'node:path';
import type { LabFolder } from '../../folder/folder.ts';
import { hasForeignFolder } from '../../folder/owners.ts';
import { docker } from './engine.ts';
import { ensureImage } from './image.ts';

/**
 * Gives the lab's user what root in its containers has left in the lab's folder: an upload that a kill has interrupted, or folders below
 * `/etc/kubernetes` of a control-plane node. Only root can change an owner, and such a user is root only in a container.
 */
export async function takeFilesBack({ path }: LabFolder, labImage: string | undefined): Promise<void> {
  const parts: string[] = [];
  for (const part of ['images', 'members', 'data'])
    if (await hasForeignFolder(join(path, part))) parts.push(`/lab/${part}`);
  if (parts.length === 0) return;
  const image = labImage ?? (await ensureImage(() => undefined));
  const options = ['--rm', '--network=none', '--security-opt=label=disable', '--volume', `${path}:/lab`];
  await docker('run', ...options, '--entrypoint=chown', image, '-hR', '--reference=/lab', ...parts);
}
