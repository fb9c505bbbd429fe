/** The dashboard's "Save" and "Go back here". This file is loaded at the first click. */
import { goBack, requireSaveName, saveLab, type Site } from '@kubelab/lab/saves';

type Reply = [code: number, body: object];

/** With `new`, an existing name fails with the reason `AlreadyExists`. The dashboard then asks the user, and retries without `new`. */
export async function saves(site: Site, name: string, option: string): Promise<Reply> {
  requireSaveName(name);
  if (option === 'new' && (await site.saves.names()).includes(name))
    return [409, { reason: 'AlreadyExists', message: `A save named "${name}" already exists.` }];
  return [200, { objectCount: (await saveLab(site, name)).objectCount }];
}

class NoUndo extends Error {}

/** Fails with the reason `NoUndo` if the current state cannot be saved. The dashboard then asks the user, and retries with `no-undo`. */
export async function back(site: Site, revision: string, option: string): Promise<Reply> {
  if (!/^[1-9]\d{0,14}$/.test(revision)) throw new Error('expected an etcd revision');
  const undo = { onFailure: (problem: string) => Promise.reject(new NoUndo(problem)), tell: () => undefined };
  try {
    return [200, await goBack(site, Number(revision), option === 'no-undo' ? undefined : undo)];
  } catch (error) {
    if (error instanceof NoUndo) return [409, { reason: 'NoUndo', message: error.message }];
    throw error;
  }
}
