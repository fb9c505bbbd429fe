/**
 * Saves results on disk under a hash of their inputs, so that a later run continues where this one stopped.
 */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Relative to the working directory, which is the root of the checkout. */
export const CACHE = '.cache/mutation';

export const hashOf = (...inputs: readonly unknown[]): string => hash('sha1', JSON.stringify(inputs));

export function load(key: string): unknown {
  const path = join(CACHE, key);
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined;
}

export function save<T>(key: string, value: T): T {
  const path = join(CACHE, key);
  writeFileSync(`${path}.new`, JSON.stringify(value));
  renameSync(`${path}.new`, path);
  return value;
}
