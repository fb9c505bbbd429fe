import { invalid } from '../../../field-errors.ts';
import { type Errors, NONE } from '../checks.ts';

/** Checks that `file` is a relative path without `..` segments. */
export function* descendingPath(file: string, path: string): Errors {
  if (file.startsWith('/')) yield invalid(path, file, 'must be a relative path');
  yield* noBacksteps(file, path);
}

/**
 * Rejects paths that are absolute, contain a `..` segment or begin with `..`. That prefix is reserved for the
 * kubelet's atomic volume updates.
 */
export function unreservedPath(file: string, path: string): Errors {
  // Fast path: every pod has some paths, and almost all of them are valid.
  return file.startsWith('/') || file.includes('..') ? reservedPath(file, path) : NONE;
}

function* reservedPath(file: string, path: string): Errors {
  yield* descendingPath(file, path);
  if (file.startsWith('..') && !file.startsWith('../')) yield invalid(path, file, "must not start with '..'");
}

export function* noBacksteps(file: string, path: string): Errors {
  if (file.split('/').includes('..')) yield invalid(path, file, "must not contain '..'");
}
