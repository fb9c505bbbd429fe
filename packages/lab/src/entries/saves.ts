/** Saves and resets. */
export { objectOf, type Objects, valueOf } from '../saves/core/objects.ts';
export { DATA_VERSION } from '../saves/copy-data.ts';
export { declaredPaths, pathOfVolume } from '../saves/core/data-folders.ts';
export { listData, type StoredData, userFoldersOf } from '../saves/lab-data.ts';
export type { VersionedCopy } from '../saves/restore-data.ts';
export { goBack } from '../saves/go-back.ts';
export { labSite } from '../saves/lab-site.ts';
export { isTurnTaken, takeTurn } from '../lock.ts';
export { resetLab } from '../saves/reset-lab.ts';
export { saveFirstReady, saveLab, saveWhenReady } from '../saves/save.ts';
export { FIRST_READY, requireSaveName, type Save, SaveFolder } from '../saves/save-folder.ts';
export type { Site } from '../saves/site.ts';
export { type KeyValue, type Ranged, StoreGateway } from '../saves/store-gateway.ts';
export { type UndoOptions } from '../saves/undo.ts';
