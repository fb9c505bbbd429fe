import { readFileSync } from 'node:fs';

// Tests may replace the global clock.
const nowNs = process.hrtime.bigint.bind(process.hrtime);

/**
 * Returns the time in ms on a clock that stops while the process waits for a CPU. Durations on this clock
 * hardly depend on the machine's load.
 */
export function activeMs(pid: number | 'self'): number {
  return Number(nowNs()) / 1e6 - schedulerMs(pid, 1);
}

/** Returns the CPU time of the process's main thread. */
export const cpuMs = (pid: number): number => schedulerMs(pid, 0);

function schedulerMs(pid: number | 'self', field: number): number {
  return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[field]) / 1e6;
}
