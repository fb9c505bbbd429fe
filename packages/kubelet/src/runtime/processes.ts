import { readFile } from 'node:fs/promises';
import { attempt } from '@kubelab/component-base';
import { hasCode } from '@kubelab/component-base/errors';
import { namesIn } from '../files.ts';

interface ProcessEntry {
  readonly pid: number;
  readonly parentPid: number;
  /** The process's pid in each of its nested PID namespaces, outermost first. */
  readonly namespacePids: readonly number[];
}

/**
 * Kills a process in a container, together with its descendants. `pid` is the pid that the engine reports,
 * which may be from a different PID namespace. Only processes in the container's cgroup are ever killed.
 */
export async function killProcessTree(containerId: string, pid: number): Promise<void> {
  const processes = await processesOf(containerId);
  // Ignore errors, because a process may have just exited.
  for (const target of treeOf(processes, pid)) attempt(() => process.kill(target, 'SIGKILL'));
}

/** Returns the PIDs of the process and its descendants, as seen in this PID namespace. */
export function treeOf(processes: readonly ProcessEntry[], enginePid: number): number[] {
  // `namespacePids` ends with the process's PID inside its container, so ignore that entry. The exception is
  // a list with only one PID, because a pod with `hostPID` has no PID namespace of its own.
  const root = processes.find(({ namespacePids: pids }) =>
    (pids.length === 1 ? pids : pids.slice(0, -1)).includes(enginePid),
  );
  if (root === undefined) return [];
  const tree = [root.pid];
  for (const parent of tree) {
    tree.push(...processes.filter(({ parentPid }) => parentPid === parent).map(({ pid }) => pid));
  }
  return tree;
}

async function processesOf(containerId: string): Promise<ProcessEntry[]> {
  const names = await namesIn('/proc');
  const found = await Promise.all(
    names.filter((name) => /^\d+$/.test(name)).map((name) => processEntry(containerId, Number(name))),
  );
  return found.flatMap((entry) => entry ?? []);
}

async function processEntry(containerId: string, pid: number): Promise<ProcessEntry | undefined> {
  try {
    if (!(await readFile(`/proc/${pid}/cgroup`, 'utf8')).includes(containerId)) return undefined;
    const status = await readFile(`/proc/${pid}/status`, 'utf8');
    const numbers = (name: string) =>
      (new RegExp(`^${name}:\\s*(.*)$`, 'm').exec(status)?.[1] ?? '').split(/\s+/).map(Number);
    return { pid, parentPid: numbers('PPid')[0] ?? 0, namespacePids: numbers('NSpid') };
  } catch (error) {
    // The process has exited, or belongs to another user.
    if (hasCode(error, 'ENOENT', 'ESRCH', 'ENODEV', 'EACCES', 'EPERM')) return undefined;
    throw error;
  }
}
