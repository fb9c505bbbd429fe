import { statSync } from 'node:fs';
import type { Logger } from '@kubelab/component-base';

/**
 * Returns a function that caches the result of `read`, and reloads it when one of the files has changed. etcd
 * also rereads its certificates for each handshake. If the files are unreadable or inconsistent (a new
 * certificate with the old key), the previous result is still used.
 */
export function freshFiles<T>(given: readonly (string | undefined)[], read: () => T, log: Logger): () => T {
  const paths = given.filter((path) => path !== undefined);
  let last = read();
  let seen = stampsOf(paths);
  return () => {
    const now = stampsOf(paths);
    if (now === seen) return last;
    seen = now;
    try {
      last = read();
      log.info('reloaded certificates', { paths });
    } catch (err) {
      log.warn('new certificates are invalid, keeping the old ones', { paths, err });
    }
    return last;
  };
}

/**
 * Returns a fingerprint of the files. The inode changes when a file is replaced, and the size and
 * modification time change when it is rewritten.
 */
function stampsOf(paths: readonly string[]): string {
  return paths
    .map((path) => {
      const stat = statSync(path, { throwIfNoEntry: false });
      return stat === undefined ? '-' : `${stat.ino}/${stat.size}/${stat.mtimeMs}`;
    })
    .join(' ');
}
