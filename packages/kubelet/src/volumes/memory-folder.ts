import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { promisify } from 'node:util';
import { isMounted } from './pod-mounts.ts';

const run = promisify(execFile);

/** Mounts a tmpfs, whose files are never written to disk. */
export async function mountMemory(folder: string, sizeBytes?: number): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  if (await isMounted(folder, 'tmpfs')) return;
  const size = sizeBytes === undefined ? [] : ['-o', `size=${sizeBytes}`];
  await run('mount', ['-t', 'tmpfs', ...size, 'tmpfs', folder]);
}

export async function unmount(folder: string): Promise<void> {
  if (await isMounted(folder, 'tmpfs')) await run('umount', ['-l', folder]);
}
