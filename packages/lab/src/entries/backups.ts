/** Backups: one file with a lab's etcd snapshot, certificates, images, saves and volume data. */
export {
  DATA,
  readHeader,
  removeLeftovers,
  scratchPrefix,
  SNAPSHOT,
  unpackBackup,
  VOLUMES,
  volumeFolders,
  writeBackup,
} from '../backups/backup-file.ts';
export { restoreStore, saveSnapshot } from '../backups/store-snapshot.ts';
export { backUpData, readDataIndex, restoreData } from '../backups/volume-data.ts';
export { loadClaims, loadStoreData } from '../backups/volume-files.ts';
