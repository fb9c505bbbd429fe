/** Handlers for the dashboard's "Save" and "Go back here" actions. This module is loaded on first use. */
import { goBack, requireSaveName, saveLab, type Site } from '@kubelab/lab/saves';

type Reply = [code: number, body: object];

/**
 * Saves the lab under `name`. With the option `new`, fails with `AlreadyExists` if the name is taken; the
 * dashboard then asks the user and retries without `new`.
 */
export async function saves(site: Site, name: string, option: string): Promise<Reply> {
  requireSaveName(name);
  if (option === 'new' && (await site.saves.names()).includes(name))
    return [409, { reason: 'AlreadyExists', message: `A save named "${name}" already exists.` }];
  return [200, { objectCount: (await saveLab(site, name)).objectCount }];
}

class NoUndo extends Error {}

/**
 * Rolls the lab back to an etcd revision. Fails with `NoUndo` if the current state cannot be saved first; the
 * dashboard then asks the user and retries with `no-undo`.
 */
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
