/**
 * Opens an existing lab and operates its members. The other entry points of the package are in `entries/`.
 */
export type { DriverLab, MemberState, MemberStatus, TerminalOptions } from './drivers/driver.ts';
export { askSupervisor, serveSupervisor, type SupervisorRequest } from './drivers/supervisor-protocol.ts';
export { editedManifest } from './drivers/static-pods.ts';
export { logFault, loggedFaults, loggedResets } from './fault-log.ts';
export { withdrawClaim } from './folder/claims.ts';
export { LabFolder, labHome, labNames, type LabState } from './folder/folder.ts';
export { withRemovalLock } from './folder/locks.ts';
export { readMigrated } from './folder/migrate.ts';
export { migrateFiles } from './migrate-files.ts';
export * from './open.ts';
export { inTurns, isOperation, markDown, operate, type Operation, OPERATIONS, setDown } from './operate.ts';
export type { LabAccess, MemberLog, RunningMember, ShownMember, StoreAccess, Usage } from './running-lab.ts';
export { manifestFile, manifestName } from './core/control-plane-pods.ts';
