export { startCpuTimer } from './cpu-time.ts';
export { eventually } from './eventually.ts';
export { FakeClock, settle } from './fake-clock.ts';
export { INTERNAL_ERRORS_FILE, takeInternalErrors } from './internal-errors.ts';
export { metricValue } from './metrics.ts';
export { freePort, ownNumber, waitForTurn } from './ports.ts';
export { isThorough, longTest, repetitions, test } from './thorough.ts';
export { type DiskOutcome, type DiskScenario, eachDiskFault, runWithDiskFault } from './each-disk-fault.ts';
