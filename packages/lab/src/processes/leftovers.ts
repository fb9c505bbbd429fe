import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { attempt, ifMissing, type Logger } from '@kubelab/component-base';
import { replaceFile } from '@kubelab/component-base/durable-files';
import type { KeptProcess } from './process-manager.ts';
import { startTimeOf } from './start-time.ts';

/** Identifies a process by its pid and its start time, because the kernel reuses pids. */
interface RecordedProcess {
  readonly name: string;
  readonly pid: number;
  readonly startTicks: string;
  /** On Linux, start times count from the boot, so a process of a later boot can have the same one. */
  readonly boot?: string | undefined;
}

const FILE = 'processes.json';

/** Saves the list of the lab's processes for the next supervisor. */
export async function recordPids(
  folder: string,
  processes: readonly (Pick<KeptProcess, 'name' | 'pid'> & Partial<KeptProcess>)[],
  file = FILE,
  startOf = startTimeOf,
): Promise<void> {
  const boot = await bootId();
  const records: RecordedProcess[] = [];
  // Deduplicate by pid, because members that share a process need only one record.
  for (const { name, pid } of new Map(processes.map((each) => [each.pid, each])).values()) {
    const startTicks = pid === undefined ? undefined : await startOf(pid);
    if (pid !== undefined && startTicks !== undefined) records.push({ name, pid, startTicks, boot });
  }
  await replaceFile(join(folder, file), JSON.stringify(records), { mode: 0o600, isDurable: false });
}

/** Kills recorded processes that still run. Processes that only reuse a recorded pid are spared. */
export async function endLeftovers(
  folder: string,
  log?: Logger,
  file = FILE,
  startOf = startTimeOf,
): Promise<void> {
  for (const { name, pid, startTicks } of await readRecords(folder, file)) {
    if ((await startOf(pid)) !== startTicks) continue;
    log?.warn('stopping a process left by an earlier supervisor', { process: name, pid });
    // The process may have exited since the check, or may not lead a process group.
    if (!attempt(() => process.kill(-pid, 'SIGKILL')) && !attempt(() => process.kill(pid, 'SIGKILL')))
      continue;
    while ((await startOf(pid)) === startTicks) await delay(20);
  }
}

/** Returns the pids of the recorded processes that still run, by name. */
export async function recordedProcesses(folder: string, file: string): Promise<Map<string, number>> {
  const running = new Map<string, number>();
  for (const { name, pid, startTicks } of await readRecords(folder, file))
    if ((await startTimeOf(pid)) === startTicks) running.set(name, pid);
  return running;
}

export async function hasRecordedProcess(folder: string, file: string): Promise<boolean> {
  return (await recordedProcesses(folder, file)).size > 0;
}

async function readRecords(folder: string, file: string): Promise<RecordedProcess[]> {
  const text = (await readFile(join(folder, file), 'utf8').catch(ifMissing)) ?? '[]';
  // Treat the file as empty if it was truncated by a full disk or a power failure.
  const records = attempt(() => JSON.parse(text) as RecordedProcess[]) ?? [];
  const current = await bootId();
  return records.filter(({ boot = current }) => boot === current);
}

async function bootId(): Promise<string | undefined> {
  return (await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(ifMissing))?.trim();
}
