import { createReadStream, createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { UsageError } from '@kubelab/component-base';
import { freeBytes } from '@kubelab/lab/images';
import { temporaryFolder } from './removed-at-end.ts';

/**
 * The temporary copy may use at most this fraction of the free disk space. The rest is needed to unpack the
 * archive.
 */
const DISK_SHARE_MAX = 0.5;

/**
 * Calls `use` with a path that can be read more than once. A pipe, such as `<(docker save web:1)`, is copied
 * to a temporary file first.
 */
export async function withArchiveFile<T>(path: string, use: (file: string) => Promise<T>): Promise<T> {
  const found = await stat(path);
  if (found.isFile() || found.isDirectory()) return use(path);
  if (!found.isFIFO() && !found.isSocket())
    throw new UsageError(
      `${path} is a device, not an archive`,
      'specify a file, or send the archive through a pipe',
    );
  using scratch = await temporaryFolder(join(tmpdir(), 'kubelab-pipe-'));
  const copy = join(scratch.path, 'archive');
  let bytesLeft = DISK_SHARE_MAX * (await freeBytes(scratch.path));
  async function* limited(parts: AsyncIterable<Buffer>) {
    for await (const part of parts) {
      bytesLeft -= part.length;
      if (bytesLeft < 0) throw new Error(`${path} is too large for the free space in ${tmpdir()}`);
      yield part;
    }
  }
  // Use process.stdin for /dev/stdin, because that path cannot be opened if stdin is a socket.
  const source = path === '/dev/stdin' ? process.stdin : createReadStream(path);
  await pipeline(limited(source), createWriteStream(copy));
  return await use(copy).catch((error: unknown) => {
    if (error instanceof Error) error.message = error.message.replaceAll(copy, path);
    throw error;
  });
}
