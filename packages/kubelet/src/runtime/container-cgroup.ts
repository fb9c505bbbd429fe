/** Writes the cgroup v2 settings of a running container for which not every runtime has an option. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { MemoryFiles } from '../core/memory-controls.ts';
import type { Runtime } from '../core/runtime.ts';
import { cgroupFolders, UNIFIED } from './docker/cgroup-folders.ts';

/** The container has already exited, or its cgroup has no memory controller. */
const ifGone = expecting('ENOENT', 'ESRCH', 'ENODEV');

export function isCgroupV2(): boolean {
  return pathExists('/sys/fs/cgroup/cgroup.controllers');
}

type Pids = Pick<Runtime, 'containerPid'>;

/** Returns the folder of the container's cgroup, or undefined if it has exited or is on cgroup v1. */
async function folderOf(runtime: Pids, id: string, root: string): Promise<string | undefined> {
  const pid = await runtime.containerPid?.(id);
  if (!pid) return undefined;
  const membership = await readFile(join(root, `proc/${pid}/cgroup`), 'utf8').catch(ifGone);
  // The pid may belong to another process by now.
  if (membership?.includes(id) !== true) return undefined;
  const folder = (await cgroupFolders(membership, root)).get(UNIFIED);
  return folder?.includes(id) === true ? folder : undefined;
}

export async function writeMemoryFiles(
  runtime: Pids,
  id: string,
  files: MemoryFiles,
  root = '/',
): Promise<void> {
  const folder = await folderOf(runtime, id, root);
  if (folder === undefined) return;
  for (const [name, value] of Object.entries(files))
    await writeFile(join(folder, name), value, { flag: 'r+' }).catch(ifGone);
}

/**
 * Makes an OOM kill apply to all processes of a running container. Docker has no option to set this before
 * the start, and a CRI runtime is only asked to set it for a container with a memory limit.
 */
export async function killAsGroup(runtime: Pids, id: string, root = '/'): Promise<void> {
  const folder = await folderOf(runtime, id, root);
  if (folder === undefined) return;
  const enable = (file: string) => writeFile(join(folder, file), '1', { flag: 'r+' }).catch(ifGone);
  await enable('memory.oom.group');
  // A process may have exceeded the limit before that write. In that case, kill the others now.
  const events = await readFile(join(folder, 'memory.events'), 'utf8').catch(ifGone);
  if (/^oom_kill [1-9]/m.test(events ?? '')) await enable('cgroup.kill');
}
