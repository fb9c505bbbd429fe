import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rename } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { syncFileSystem } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { VolumeError } from './volume-error.ts';

/**
 * Unpacks the files of an image into a folder once. The folder gets its final name only when it is complete.
 */
export async function unpackImage(folder: string, open: () => Promise<Readable>): Promise<void> {
  if (pathExists(folder)) return;
  const partial = `${folder}.partial`;
  await removeTree(partial);
  await mkdir(partial, { recursive: true, mode: 0o755 });
  await extract(await open(), partial);
  await syncFileSystem(partial);
  await rename(partial, folder);
}

async function extract(archive: Readable, folder: string): Promise<void> {
  const tar = spawn('tar', ['-x', '-f', '-', '-C', folder], { stdio: ['pipe', 'ignore', 'pipe'] });
  let problem = '';
  tar.stderr.on('data', (chunk: Buffer) => {
    problem = (problem + chunk.toString('utf8')).slice(-500);
  });
  const [written, ended] = await Promise.allSettled([pipeline(archive, tar.stdin), once(tar, 'close')]);
  if (ended.status === 'rejected') throw ended.reason;
  if (tar.exitCode !== 0) throw new VolumeError(`the image could not be unpacked: ${problem.trim()}`);
  if (written.status === 'rejected') throw written.reason;
}
