/** Finds and runs programs, and keeps processes running. */
export { canConnect } from '../connect.ts';
export { bundleMembers } from '../drivers/bundle-members.ts';
export { NODE_PID_FILE } from '../drivers/driver.ts';
export { codeVersion, type DebugRequest } from '../drivers/edited-code.ts';
export { CHECKOUT } from '../main-file.ts';
export { processSpec } from '../drivers/process-spec.ts';
export { findNatTool } from '../iptables.ts';
export { missingControllers } from '../processes/cgroups.ts';
export { endLeftovers, recordedProcesses, recordPids } from '../processes/leftovers.ts';
export * from '../processes/process-manager.ts';
export { rotateLogs } from '../processes/rotate-logs.ts';
export { spawnDetached, spawnProcess } from '../processes/spawn.ts';
export { startTimeOf } from '../processes/start-time.ts';
export { watchDeletion } from '../processes/watch-deletion.ts';
export { startProxy, stopProxy } from '../proxy/control.ts';
export { applyPublishing, publishedPorts, startPublisher, stopPublisher } from '../publisher/control.ts';
export {
  CommandError,
  areChildrenShielded,
  failingWith,
  NOT_INSTALLED,
  outputOf,
  run,
  runHere,
  shieldChildren,
  tryRun,
} from '../run.ts';
export { CRIO_PROGRAMS_FOLDER, findProgram, isProgram, missingTools } from '../tools.ts';
export { standardUmask } from '../umask.ts';
