/** The page's "Save" and "Go back here". This file is loaded at the first click. */
import { goBack, type ResetOutcome } from '@kubelab/lab/saves/reset';
import { saveLab } from '@kubelab/lab/saves/save';
import type { Site } from '@kubelab/lab/saves/site';

export async function saves(site: Site, name: string): Promise<{ readonly objectCount: number }> {
  return { objectCount: (await saveLab(site, name)).objectCount };
}

export async function back(site: Site, revision: string): Promise<ResetOutcome> {
  if (!/^[1-9]\d{0,14}$/.test(revision)) throw new Error('a revision of the store is expected');
  return await goBack(site, Number(revision));
}
