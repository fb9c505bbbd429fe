import { setFlagsFromString } from 'node:v8';

/**
 * False if `KUBELAB_TUNING=off` is set. The process then disables optional speed and memory optimizations (`etcd-lite/src/tuning/`,
 * batched gRPC calls, and writes that block the event loop). Its behaviour stays the same, which helps to rule out an optimization as the
 * cause of a bug. The setting applies to the whole process.
 */
export const isTuned = process.env['KUBELAB_TUNING'] !== 'off';

/**
 * Makes V8 free the memory used to compile a function as soon as that compilation finishes. By default V8 waits until its compile queue is
 * empty, and the first burst of requests queues hundreds of functions. Freeing early saves tens of megabytes that the process would
 * otherwise keep.
 */
export function freeCompilationsEarly(): void {
  setFlagsFromString('--no-maglev-destroy-on-background');
}

/**
 * Reduces memory use by making V8 collect the old generation once it has grown by a third. By default, V8 lets it grow up to fourfold. The
 * setting suits components with small heaps. Call this function after startup, because changing the V8 flag invalidates the cache of
 * compiled code.
 */
export function keepHeapSmall(): void {
  const flag = '--heap-growing-percent=';
  // Do not override the flag if it is already set, because a large lab starts its control plane with a larger value.
  if (!process.execArgv.some((word) => word.startsWith(flag))) setFlagsFromString(`${flag}33`);
}
