import { setFlagsFromString } from 'node:v8';

/**
 * False if `KUBELAB_TUNING=off` is set. The process then disables optional speed and memory optimizations (`etcd-lite/src/tuning/`,
 * batched gRPC calls, and writes that block the event loop). Its behaviour stays the same, which helps to rule out an optimization as the
 * cause of a bug. The setting applies to the whole process.
 */
export const isTuned = process.env['KUBELAB_TUNING'] !== 'off';

/**
 * Makes V8 free a compilation's memory as soon as it finishes. By default V8 waits until its queue is empty, and the first burst of
 * requests queues hundreds of functions. This saves tens of megabytes that the process would otherwise keep.
 */
export function freeCompilationsEarly(): void {
  setFlagsFromString('--no-maglev-destroy-on-background');
}
