import { setFlagsFromString } from 'node:v8';

/**
 * Lets V8 collect old objects when they have grown by a third, where it would wait for up to four times their size.
 *
 * The benefit: less memory. A collection is cheap here, because the cache keeps its objects as bytes outside of the heap.
 *
 * To turn this off, leave out the call in `../member.ts`.
 */
export function keepHeapSmall(): void {
  setFlagsFromString('--heap-growing-percent=33');
}
