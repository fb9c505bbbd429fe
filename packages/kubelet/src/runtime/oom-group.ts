import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { Runtime } from '../core/runtime.ts';
import { cgroupFolders, UNIFIED } from './docker/cgroup-folders.ts';

/** The container has already exited, or its cgroup has no memory controller. */
const ifGone = expecting('ENOENT', 'ESRCH', 'ENODEV');

/**
 * Makes an OOM kill end all processes of a running container, which only cgroup v2 can do. The file is written
 * here for every runtime: Docker has no option for it, and over CRI the container would fail to start on a
 * node without the memory controller.
 */
export async function killAsGroup(
  runtime: Pick<Runtime, 'containerPid'>,
  id: string,
  root = '/',
): Promise<void> {
  if (!pathExists(join(root, 'sys/fs/cgroup/cgroup.controllers'))) return;
  const pid = await runtime.containerPid?.(id);
  if (!pid) return;
  const membership = await readFile(join(root, `proc/${pid}/cgroup`), 'utf8').catch(ifGone);
  // The pid may belong to another process by now.
  if (membership?.includes(id) !== true) return;
  const folder = (await cgroupFolders(membership, root)).get(UNIFIED);
  if (folder?.includes(id) === true)
    await writeFile(join(folder, 'memory.oom.group'), '1', { flag: 'r+' }).catch(ifGone);
}
