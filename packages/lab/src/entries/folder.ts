/** The contents of a lab's folder, and the ports and networks that the lab claims on the machine. */
export { kubeadmKubeconfig } from '../drivers/pod-files.ts';
export { withoutManifests } from '../drivers/static-pods.ts';
export { canListen, claimPlan, freePort, hostPorts, isUnused } from '../folder/allocate.ts';
export { claimOf, otherClaims, withdrawClaim, withOwnName, writeClaim } from '../folder/claims.ts';
export { writeComponentFiles } from '../folder/component-files.ts';
export {
  DAEMON_CONFIG,
  daemonConfig,
  type EngineSettings,
  engineEnvironment,
  proxiesOfDaemon,
  readEngineSettings,
  readMachineConfig,
  withMachineSettings,
  writeDaemonConfig,
} from '../folder/engine-config.ts';
export { flushLab } from '../drivers/flush.ts';
export { awaitWork, takeCreationLock, takeWorkLock, withRemovalLock, type Work } from '../folder/locks.ts';
export { readProxyFiles, recordedMarks, recordMarks, writeNodeFiles } from '../folder/node-files.ts';
export { giveToOwnerOf } from '../folder/owners.ts';
export {
  adminKubeconfig,
  certifyAddresses,
  completePki,
  ensurePki,
  labPkiPlan,
  pkiExpiry,
  renewedKubeconfig,
} from '../folder/pki.ts';
export { gatewayAccess, storeAccess } from '../folder/store-access.ts';
export { removeScratch, scratchPrefix } from '../folder/restore-scratch.ts';
