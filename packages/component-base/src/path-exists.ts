import { statSync } from 'node:fs';

/** Like `existsSync`, but throws if it cannot find out, instead of reporting that the path is missing. */
export function pathExists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}
