import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { Runtime } from '../core/runtime.ts';
import { cgroupFolders, UNIFIED } from './docker/cgroup-folders.ts';

/** The container has already exited, or its cgroup has no memory controller. */
const ifGone = expecting('ENOENT', 'ESRCH', 'ENODEV');

/** Reports whether the kernel can kill a whole container on an OOM kill, which needs cgroup v2. */
export function hasOomGroups(): boolean {
  return pathExists('/sys/fs/cgroup/cgroup.controllers');
}

/**
 * Makes an OOM kill apply to all processes of a running container. Docker has no option to set this before
 * the start, and a CRI runtime is only asked to set it for a container with a memory limit.
 */
export async function killAsGroup(
  runtime: Pick<Runtime, 'containerPid'>,
  id: string,
  root = '/',
): Promise<void> {
  const pid = await runtime.containerPid?.(id);
  if (!pid) return;
  const membership = await readFile(join(root, `proc/${pid}/cgroup`), 'utf8').catch(ifGone);
  // The pid may belong to another process by now.
  if (membership?.includes(id) !== true) return;
  const folder = (await cgroupFolders(membership, root)).get(UNIFIED);
  if (folder?.includes(id) !== true) return;
  const enable = (file: string) => writeFile(join(folder, file), '1', { flag: 'r+' }).catch(ifGone);
  await enable('memory.oom.group');
  // A process may have exceeded the limit before that write. In that case, kill the others now.
  const events = await readFile(join(folder, 'memory.events'), 'utf8').catch(ifGone);
  if (/^oom_kill [1-9]/m.test(events ?? '')) await enable('cgroup.kill');
}
