import { readdir, readFile } from 'node:fs/promises';
import { expecting, hasCode } from './errors.ts';

/** A local process, as reported by /proc. */
export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly words: readonly string[];
}

/** The unit of CPU times: USER_HZ, which is 100 per second on every Linux that Node supports. */
const TICKS_PER_SECOND = 100;

/** A process that exits during a read gives ESRCH. The files of other users' processes may be off limits. */
const ifGoneOrHidden = expecting('ENOENT', 'ESRCH', 'EACCES', 'EPERM');

async function allProcesses(): Promise<ProcessEntry[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const entries = await Promise.all(pids.map(readProcess));
  return entries.filter((entry) => entry !== undefined);
}

/** Returns undefined if the process has exited. */
async function readProcess(pid: number): Promise<ProcessEntry | undefined> {
  const fields = await statOf(pid);
  const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(ifGoneOrHidden);
  if (fields === undefined || command === undefined) return undefined;
  return { pid, parent: Number(fields[1]), words: command.split('\0').filter(Boolean) };
}

/** Returns the processes in `roots` and all their descendants. */
export async function descendants(roots: readonly number[]): Promise<ProcessEntry[]> {
  const all = await allProcesses();
  const wanted = new Set(roots);
  for (let before = -1; before !== wanted.size;) {
    before = wanted.size;
    for (const { pid, parent } of all) if (wanted.has(parent)) wanted.add(pid);
  }
  return all.filter(({ pid }) => wanted.has(pid));
}

/**
 * Returns the CPU seconds used by the process and its exited children, or undefined if the process has
 * exited.
 */
export async function cpuSeconds(pid: number): Promise<number | undefined> {
  const fields = await statOf(pid);
  // utime, stime, cutime, cstime: fields 14 to 17 of proc(5).
  const ticks = fields?.slice(11, 15).reduce((total, field) => total + Number(field), 0);
  return ticks === undefined ? undefined : ticks / TICKS_PER_SECOND;
}

/** Returns the total CPU time of the process's threads, in nanoseconds. */
export async function cpuNanoseconds(pid: number): Promise<number> {
  let total = 0;
  for (const thread of await readdir(`/proc/${pid}/task`)) {
    const text =
      (await readFile(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').catch(ifGoneOrHidden)) ?? '0';
    total += Number(text.split(' ', 1)[0]);
  }
  return total;
}

/**
 * Returns the resident set size (RSS) in bytes, including shared pages and mapped files, or undefined if the
 * process has exited.
 */
export async function residentBytes(pid: number): Promise<number | undefined> {
  const text = (await readFile(`/proc/${pid}/status`, 'utf8').catch(ifGoneOrHidden)) ?? '';
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(text)?.[1];
  return kilobytes === undefined ? undefined : Number(kilobytes) * 1024;
}

/**
 * Returns the proportional set size (PSS) in MB, which divides shared pages among the processes that share
 * them.
 */
export async function pssMegabytes(pid: number): Promise<number | undefined> {
  const text = (await readFile(`/proc/${pid}/smaps_rollup`, 'utf8').catch(ifGoneOrHidden)) ?? '';
  const kilobytes = /^Pss:\s+(\d+) kB$/m.exec(text)?.[1];
  return kilobytes === undefined ? undefined : Number(kilobytes) / 1024;
}

/**
 * Returns the fields of /proc/<pid>/stat, starting with the third. The first two are skipped because the
 * second, the process name, may contain any character, including spaces.
 */
async function statOf(pid: number): Promise<string[] | undefined> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(ifGoneOrHidden);
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Reports whether a process with this pid exists, even if it belongs to another user. */
export function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return !hasCode(error, 'ESRCH');
  }
}
