import { access, constants, mkdir, stat } from 'node:fs/promises';
import { createServer } from 'node:net';
import { listen } from '@kubelab/component-base';
import { ConfigError } from '../flags/config-error.ts';

/**
 * Creates the data directory if necessary, readable by its owner only, and locks it against other processes
 * on this machine, because two processes that append to one log would destroy it. The lock lasts until the
 * returned function is called or this process ends.
 *
 * The lock is a name in Linux's abstract socket namespace, derived from the folder's inode, so a crash leaves
 * nothing behind. On other systems, and between containers with separate networks, there is no lock.
 * @throws ConfigError
 */
export async function takeDataFolder(dataDir: string): Promise<() => void> {
  try {
    await mkdir(dataDir, { recursive: true, mode: 0o700 });
    await access(dataDir, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why =
      code === 'EEXIST' || code === 'ENOTDIR'
        ? 'is not a directory, or its path goes through a file'
        : message;
    throw new ConfigError(`cannot use --data-dir ${dataDir}: ${why}`);
  }
  if (process.platform !== 'linux') return () => undefined;
  const { dev, ino } = await stat(dataDir, { bigint: true });
  const lock = createServer((socket) => void socket.destroy()).unref();
  await listen(lock, { path: `\0kubelab-etcd-lite-${dev}-${ino}` }).catch(
    ({ code, message }: NodeJS.ErrnoException) => {
      const why =
        code === 'EADDRINUSE'
          ? 'another process on this machine is using it: stop that process, or give this member its own directory'
          : message;
      throw new ConfigError(`cannot use --data-dir ${dataDir}: ${why}`);
    },
  );
  return () => void lock.close();
}
