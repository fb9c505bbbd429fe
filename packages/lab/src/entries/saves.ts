/** Saves and resets. */
export { objectOf, type Objects, valueOf } from '../saves/core/objects.ts';
export { goBack } from '../saves/go-back.ts';
export { labSite } from '../saves/lab-site.ts';
export { isTurnTaken, takeTurn } from '../lock.ts';
export { resetLab } from '../saves/reset-lab.ts';
export { saveFirstReady, saveLab, saveWhenReady } from '../saves/save.ts';
export { FIRST_READY, requireSaveName, type Save, SaveFolder } from '../saves/save-folder.ts';
export type { Site } from '../saves/site.ts';
export { type KeyValue, type Ranged, StoreGateway } from '../saves/store-gateway.ts';
export { type UndoOptions } from '../saves/undo.ts';
export { pack, type Place, runAt, unpack } from '../drivers/volume-archive.ts';
