import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage } from '@kubelab/component-base';
import { readApiText } from '@kubelab/lab/api';
import { listNames } from '@kubelab/lab/core/member-ranges';
import type { OpenLab } from '@kubelab/lab/open';
import { NODES } from '@kubelab/lab/saves/core/objects';
import { labSite } from '@kubelab/lab/saves/lab-site';
import { Reset, type ResetOutcome } from '@kubelab/lab/saves/reset';
import type { Save } from '@kubelab/lab/saves/save-folder';
import type { Revived } from '@kubelab/lab/saves/site';
import { StoreGateway, StoreRefusal } from '@kubelab/lab/saves/store-gateway';
import { faultOfStore, renewStore } from './renew-store.ts';
import { removedNodes, withoutLaterNodes, withRemovedNodes } from './saved-nodes.ts';

export interface ResetLabOptions {
  readonly restartsPods: boolean;
  readonly waitMs: number;
  readonly tell: (line: string) => void;
}

/** Brings a lab back to a save, from whatever state it is in: first its members, then its store, then what the store holds. */
export async function resetLab(
  opened: OpenLab,
  save: Save,
  { tell, ...options }: ResetLabOptions,
): Promise<ResetOutcome> {
  const { saves } = labSite(opened);
  // A damaged save is refused before anything is changed.
  const saved = await saves.objectsOf(save);
  const files = { volumes: save.volumes, folder: saves.dataOf(save) };
  const sinceMs = Date.now();
  let lab = await withoutLaterNodes(opened, save);
  const revived: Revived[] = [...(await labSite(lab).revive())];
  if (revived.length > 0) tell(`brought back: ${listNames(revived.map(({ name }) => name))}`);
  using store = new StoreGateway(await labSite(lab).access());
  let { restartsPods } = options;

  const renew = async (fault: string) => {
    tell(`the store is made anew: ${fault}`);
    if (!(await renewStore(lab, store, { objects: saved, revision: save.revision }, fault)))
      restartsPods = true;
    revived.push(...(await labSite(lab).revive()));
  };
  const putBack = async () => {
    const removed = removedNodes(lab, save);
    if (removed.length > 0) {
      // A node that finds its Node takes the pod network that it had.
      await store.write(removed.map((name) => ({ key: NODES + name, ...saved.get(NODES + name) })));
      lab = await withRemovedNodes(lab, save);
      revived.push(...(await labSite(lab).revive()));
    }
    const reset = new Reset({
      ...options,
      site: labSite(lab),
      store,
      saved,
      files,
      revived,
      sinceMs,
      restartsPods,
    });
    const outcome = await reset.run();
    await reset.settled();
    return outcome;
  };

  const fault = await faultOfStore(lab, store);
  if (fault !== undefined) await renew(fault);
  const outcome = await putBack().catch(async (error: unknown) => {
    // A store that is nearly full has no room for the revisions of the reset.
    if (!(error instanceof StoreRefusal && error.message.includes('space exceeded'))) throw error;
    await renew(error.message);
    return putBack();
  });
  await apiAnswers(lab, options.waitMs);
  return outcome;
}

/** A list is answered once an API server's cache has the reset's writes, so the caller's next request meets no webhook that is gone. */
async function apiAnswers(lab: OpenLab, waitMs: number): Promise<void> {
  for (const untilMs = performance.now() + waitMs; ; await delay(50)) {
    const failure = await readApiText(lab, '/api/v1/namespaces?limit=1').then(() => undefined, errorMessage);
    if (failure === undefined) return;
    if (performance.now() > untilMs)
      throw new Error(`the objects are as they were saved, but the API does not answer: ${failure}`);
  }
}
