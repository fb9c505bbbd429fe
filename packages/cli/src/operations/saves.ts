import type { OpenLab } from '@kubelab/lab';
import { labSite, type Save, SaveFolder, saveLab, takeTurn } from '@kubelab/lab/saves';
import { awaitFinisher } from '../cluster/finisher.ts';
import type { Reporter } from '../reporter.ts';

export const WAITING = 'waiting for another save or reset of this lab';

/** Saves the lab's state under `name`, replacing any existing save with that name. */
export async function createSave(
  lab: OpenLab,
  name: string,
  { warn }: Reporter,
  isPartial = false,
): Promise<Save> {
  await awaitFinisher(lab.folder, warn);
  return saveLab(labSite(lab), name, { onWait: () => warn(WAITING), isPartial });
}

export async function deleteSave({ folder }: OpenLab, name: string, { warn }: Reporter): Promise<void> {
  const saves = new SaveFolder(folder.images);
  await using _turn = await takeTurn(saves.path, () => warn(WAITING));
  await saves.delete(name);
}
