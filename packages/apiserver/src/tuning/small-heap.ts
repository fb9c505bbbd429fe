import { setFlagsFromString } from 'node:v8';

const FLAG = '--heap-growing-percent=';

/**
 * Reduces memory use by making V8 collect the old generation when it has grown by a third, instead of up to fourfold. A collection is cheap
 * here, because the cache keeps its objects as bytes outside the heap. To turn this off, remove the call in `../member.ts`.
 */
export function keepHeapSmall(): void {
  // A large lab starts its API servers with a larger value.
  if (!process.execArgv.some((word) => word.startsWith(FLAG))) setFlagsFromString(`${FLAG}33`);
}
