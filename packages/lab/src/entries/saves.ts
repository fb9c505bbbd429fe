/** Saves and resets. */
export { objectOf, type Objects, valueOf } from '../saves/core/objects.ts';
export { goBack } from '../saves/go-back.ts';
export { labSite } from '../saves/lab-site.ts';
export { isTurnTaken, takeTurn } from '../lock.ts';
export { resetLab } from '../saves/reset-lab.ts';
export { saveFirstReady, saveLab, saveWhenReady } from '../saves/save.ts';
export { FIRST_READY, requireSaveName, type Save, SaveFolder } from '../saves/save-folder.ts';
export { withPlan } from '../saves/saved-nodes.ts';
export type { Site } from '../saves/site.ts';
export { type KeyValue, type Ranged, StoreGateway } from '../saves/store-gateway.ts';
export { type UndoOptions } from '../saves/undo.ts';
export { pack, type Place, runAt, unpack } from '../drivers/volume-archive.ts';

// Kept for users of earlier releases.
export { isNodeReady as isReady } from '@kubelab/api/conditions';
export { holdContainers, placesInContainers, viaContainer } from '../drivers/docker/released-saves.ts';
export { VolumeRestore } from '../saves/claim-files.ts';
export { EVENTS, nodeOf, NODES, PODS } from '../saves/core/objects.ts';
export { Reset } from '../saves/reset.ts';
export { StoreCopy } from '../saves/store-copy.ts';
export { StoreRefusal } from '../saves/store-gateway.ts';
export { withUndo } from '../saves/undo.ts';
