import { setFlagsFromString } from 'node:v8';

const FLAG = '--heap-growing-percent=';

/**
 * Lets V8 collect old objects when they have grown by a third, where it would wait for up to four times their size.
 *
 * The benefit: less memory. A collection is cheap here, because the cache keeps its objects as bytes outside of the heap.
 *
 * To turn this off, leave out the call in `../member.ts`.
 */
export function keepHeapSmall(): void {
  // A large lab starts its API servers with a larger value.
  if (!process.execArgv.some((word) => word.startsWith(FLAG))) setFlagsFromString(`${FLAG}33`);
}
