/** Validates paths of files inside a directory. */
import { invalid } from '../../../field-errors.ts';
import { type Errors, NONE } from '../checks.ts';

/** Relative and without `..`. */
export function* descendingPath(file: string, path: string): Errors {
  if (file.startsWith('/')) yield invalid(path, file, 'must be a relative path');
  yield* noBacksteps(file, path);
}

/** In volumes names that begin with two dots are taken for the files' versions. */
export function unreservedPath(file: string, path: string): Errors {
  // Almost all paths are sound, and there are some in each pod.
  return file.startsWith('/') || file.includes('..') ? reservedPath(file, path) : NONE;
}

function* reservedPath(file: string, path: string): Errors {
  yield* descendingPath(file, path);
  if (file.startsWith('..') && !file.startsWith('../')) yield invalid(path, file, "must not start with '..'");
}

export function* noBacksteps(file: string, path: string): Errors {
  if (file.split('/').includes('..')) yield invalid(path, file, "must not contain '..'");
}
