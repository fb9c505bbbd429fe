import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** With `last-resort`, V8 also drops its caches and returns the free pages to the system. */
type Collection = { readonly type: 'minor' } | { readonly type: 'major'; readonly flavor?: 'last-resort' };

/** V8's `gc` function is only requested once in a process, because that creates a context. */
let gc: ((collection: Collection) => void) | undefined;

/** Runs V8's garbage collector now. */
export function collectGarbage(collection: Collection): void {
  if (gc === undefined) {
    const isExposed = globalThis.gc !== undefined;
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('gc') as (collection: Collection) => void;
    if (!isExposed) setFlagsFromString('--no-expose-gc');
  }
  gc(collection);
}
