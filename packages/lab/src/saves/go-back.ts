import type { PersistentVolume } from '@kubelab/api';
import { HANDLE } from './claim-files.ts';
import { NODES, objectOf, type Objects, toSave, under, VOLUMES } from './core/objects.ts';
import { findData } from './lab-data.ts';
import { takeTurn } from '../lock.ts';
import { Reset, type ResetOutcome } from './reset.ts';
import type { Site } from './site.ts';
import { StoreCopy } from './store-copy.ts';
import { StoreGateway, StoreRefusal } from './store-gateway.ts';
import { type UndoOptions, withUndo } from './undo.ts';

const NODES_BACK_MS = 45_000;

/**
 * Starts all members, and restores all objects to their state at `revision`, which must still be in etcd's
 * history. Volume data and the list of nodes do not change.
 */
export async function goBack(
  site: Site,
  revision: number,
  undo?: UndoOptions,
): Promise<ResetOutcome & { readonly undo: string | undefined }> {
  await using _turn = await takeTurn(site.saves.path);
  const sinceMs = Date.now();
  const revived = await site.revive();
  using store = new StoreGateway(await site.access());
  const past = await new StoreCopy(store).read(undefined, { revision }).catch((error: unknown) => {
    throw error instanceof StoreRefusal
      ? new Error(`etcd does not have revision ${revision}: ${error.message}`)
      : error;
  });
  const present = await new StoreCopy(store).read(NODES);
  for (const name of Object.keys(await site.nodes())) {
    const node = past.get(NODES + name) ?? present.get(NODES + name);
    if (node !== undefined) past.set(NODES + name, node);
  }
  const saved = toSave(past);
  await requireVolumeData(site, saved, await new StoreCopy(store).read(VOLUMES));
  const reset = new Reset({
    site,
    store,
    saved,
    revived,
    sinceMs,
    restartsPods: false,
    waitMs: NODES_BACK_MS,
  });
  return await withUndo(site, { objects: saved, changesMore: false }, undo, () => reset.run());
}

/** Throws if a volume would come back without its files, because they were deleted with it. */
async function requireVolumeData(site: Site, past: Objects, present: Objects): Promise<void> {
  const deleted = under(VOLUMES, past).flatMap(([key, stored]) => {
    const { csi, claimRef } = objectOf<PersistentVolume>(stored)?.spec ?? {};
    const claim = `${claimRef?.namespace}/${claimRef?.name}`;
    return csi !== undefined && HANDLE.test(csi.volumeHandle) && !present.has(key) ? { claim, ...csi } : [];
  });
  if (deleted.length === 0) return;

  const places = await site.places();
  if (!places.some(({ node }) => node?.hasContainers === true)) return;
  const handles = (await findData(places, [])).flatMap((data) => data.handles);
  const lost = deleted
    .filter(({ volumeHandle }) => !handles.includes(volumeHandle))
    .map(({ claim }) => claim);
  if (lost.length > 0)
    throw new Error(
      `Nothing was restored, because the data of ${lost.join(', ')} has been deleted since then. ` +
        'Choose a later moment, or reset the lab to a save.',
    );
}
