/** Keeps `npm test` short, by failing a unit test file that uses too much CPU time. */
import { readFileSync } from 'node:fs';

/** The slowest files need about a quarter of this, which leaves room for slower machines. */
const BUDGET_SECONDS = Number(process.env.KUBELAB_TEST_CPU_SECONDS ?? 30);
const TICKS_PER_SECOND = 100;

/** Returns the CPU time of this process. On Linux, it includes the child processes that have exited. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6;
  if (process.platform !== 'linux') return own;

  const stat = readFileSync('/proc/self/stat', 'latin1');
  const [childUser, childSystem] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(14);
  return own + (Number(childUser) + Number(childSystem)) / TICKS_PER_SECOND;
}

export function assertWithinBudget(seconds: number): void {
  // Measuring coverage makes the code several times slower.
  if (seconds <= BUDGET_SECONDS || process.env.NODE_V8_COVERAGE !== undefined) return;
  throw new Error(
    `the file used ${seconds.toFixed(1)} s of CPU time, and a unit test file may use ${BUDGET_SECONDS} s: ` +
      'speed it up, or move its slow tests to a *.long.test.ts file',
  );
}
