import { residentBytes } from '@kubelab/component-base/processes';
import { sum } from '../core/stats.ts';

/** Resident memory of a process in MB, including shared pages and mapped files. */
export async function rssMegabytes(pid: number): Promise<number> {
  const bytes = await residentBytes(pid);
  if (bytes === undefined) throw new Error(`process ${pid} has exited`);
  return bytes / 1024 / 1024;
}

/**
 * Adds up a measurement, such as `cpuSeconds`, over several processes. A process for which `read` returns no
 * value counts as zero.
 */
export async function totalOf(
  pids: readonly number[],
  read: (pid: number) => Promise<number | undefined>,
): Promise<number> {
  return sum(await Promise.all(pids.map(async (pid) => (await read(pid)) ?? 0)));
}
