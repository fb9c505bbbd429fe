import type { OpenLab } from '@kubelab/lab';
import { labSite, type Save, SaveFolder, saveLab, takeTurn } from '@kubelab/lab/saves';
import { holdLab } from '../cluster/hold-lab.ts';
import type { Reporter } from '../reporter.ts';

export const WAITING = 'waiting for another save or reset of this lab';

/** Saves the lab's state under `name`, replacing any existing save with that name. */
export async function createSave(
  lab: OpenLab,
  name: string,
  { warn }: Reporter,
  isPartial = false,
): Promise<Save> {
  await using held = await holdLab(lab, 'saving', warn);
  return await saveLab(labSite(held.lab), name, { onWait: () => warn(WAITING), isPartial });
}

export async function deleteSave(lab: OpenLab, name: string, { warn }: Reporter): Promise<void> {
  await using held = await holdLab(lab, 'changing', warn);
  const saves = new SaveFolder(held.lab.folder.images);
  await using _turn = await takeTurn(saves.path, () => warn(WAITING));
  await saves.delete(name);
}
