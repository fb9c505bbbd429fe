import { statSync } from 'node:fs';

/** Like `existsSync`, but throws if the answer is unknown, for example after EIO or EACCES. */
export function pathExists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}
