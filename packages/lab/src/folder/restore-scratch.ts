/**
 * The folder into which a restore unpacks a backup. It is beside the lab's folder, so that its parts can be
 * renamed into place. The leading dot avoids a clash with a lab's name.
 */
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ifMissing } from '@kubelab/component-base';
import { syncFolder } from '@kubelab/component-base/durable-files';
import { removeTree } from '@kubelab/component-base/remove-tree';
import type { LabFolder } from './folder.ts';

export const scratchPrefix = ({ path, name }: LabFolder) => join(dirname(path), `.restore-${name}.`);

/** Removes what an interrupted restore of this lab has left behind, which includes keys and volume data. */
export async function removeScratch(folder: LabFolder): Promise<void> {
  const home = dirname(folder.path);
  for (const entry of (await readdir(home).catch(ifMissing)) ?? []) {
    if (!join(home, entry).startsWith(scratchPrefix(folder))) continue;
    await removeTree(join(home, entry));
    await syncFolder(home);
  }
}
