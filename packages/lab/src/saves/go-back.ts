import { NODES, toSave } from './core/objects.ts';
import { takeTurn } from '../lock.ts';
import { Reset, type ResetOutcome } from './reset.ts';
import type { Site } from './site.ts';
import { StoreCopy } from './store-copy.ts';
import { StoreGateway, StoreRefusal } from './store-gateway.ts';
import { type UndoOptions, withUndo } from './undo.ts';

const NODES_BACK_MS = 45_000;

/**
 * Starts all members, and restores all objects to their state at `revision`, which must still be in etcd's history. Volume data and the
 * list of nodes do not change.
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
