import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { residentBytes } from '@kubelab/component-base/processes';

/** Resident memory of a process in MB, including shared pages and mapped files. */
export async function rssMegabytes(pid: number): Promise<number> {
  const bytes = await residentBytes(pid);
  if (bytes === undefined) throw new Error(`process ${pid} has exited`);
  return bytes / 1024 / 1024;
}

/** Disk space of a folder. Reserved space counts, holes do not. */
export async function diskBytes(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  // Files that are renamed or deleted meanwhile are not counted.
  const sizes = names.map(
    async (name) => (await lstat(join(folder, name)).catch(() => undefined))?.blocks ?? 0,
  );
  return (await Promise.all(sizes)).reduce((total, blocks) => total + blocks * 512, 0);
}
