import { closeSync, constants, fstatSync, openSync, readlinkSync, readSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { contains } from './host-path.ts';
import { VolumeError } from './volume-error.ts';

const BYTES_MAX = 1024 * 1024;

/**
 * Reads a text file that a container has written. VOL-3: only a regular file in the volume is read, whatever
 * the container put there.
 */
export function readInVolume(volume: string, path: string): string {
  const root = realpathSync(volume);
  const inVolume = (real: string) => {
    if (!contains(root, real)) throw new VolumeError('the path leads outside the volume');
    return real;
  };
  // Without O_NONBLOCK, opening a named pipe would block the kubelet.
  const file = openSync(
    inVolume(realpathSync(join(root, path))),
    constants.O_NONBLOCK | constants.O_NOFOLLOW,
  );
  try {
    // Check the open file too, because a running container can replace a folder with a symlink at any time.
    inVolume(readlinkSync(`/proc/self/fd/${file}`));
    const info = fstatSync(file);
    if (!info.isFile()) throw new VolumeError('not a regular file');
    if (info.size > BYTES_MAX) throw new VolumeError('the file is larger than 1 MiB');
    const bytes = Buffer.alloc(info.size);
    return bytes.toString('utf8', 0, readSync(file, bytes));
  } finally {
    closeSync(file);
  }
}
