/** Keeps commands that change a lab away from a running save, backup or reset. */
import { type OpenLab, openFolder, openLab } from '@kubelab/lab';
import { awaitWork, takeCreationLock, takeWorkLock, type Work } from '@kubelab/lab/folder';
import { describeLab } from '@kubelab/lab/plan';
import { awaitFinisher } from './finisher.ts';

type Tell = (line: string) => void;

/**
 * Waits for the commands that change the lab, and makes later ones wait until the result is disposed. The
 * result has the lab as those commands have left it. Throws if one of them has removed it.
 */
export async function holdLab(
  opened: OpenLab,
  work: Work,
  tell: Tell,
): Promise<AsyncDisposable & { readonly lab: OpenLab }> {
  const { folder } = opened;
  await using locks = new AsyncDisposableStack();
  locks.use(await takeCreationLock(folder, tell, work));
  locks.use(await takeWorkLock(folder, tell, work));
  await awaitFinisher(folder, tell);

  const lab = await reopen(opened);
  return Object.assign(locks.move(), { lab });
}

/** Opens a lab once no command is saving, resetting or stopping it. */
export async function openIdleLab(name: string, tell: Tell): Promise<OpenLab> {
  const lab = await openLab(name);
  // A finisher must not wait, because the holder of the lock may be waiting for it.
  const hasWaited = process.env.KUBELAB_FINISHER === undefined && (await awaitWork(lab.folder, tell));
  return hasWaited ? reopen(lab) : lab;
}

/** A Compose lab stores no state that another command could have changed. */
export async function reopen(lab: OpenLab): Promise<OpenLab> {
  return describeLab(lab.plan).managesMembers ? openFolder(lab.folder) : lab;
}
