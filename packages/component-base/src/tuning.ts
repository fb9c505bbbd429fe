import { setFlagsFromString } from 'node:v8';

/**
 * False if the environment has `KUBELAB_TUNING=off`. The process then leaves out the optional optimizations for speed and memory
 * (`etcd-lite/src/tuning/`, writes that block the event loop). Its answers stay the same, so an
 * optimization that is suspected of a fault can be ruled out. It belongs to the process, as V8's flags and the event loop do.
 */
export const isTuned = process.env['KUBELAB_TUNING'] !== 'off';

/**
 * Makes V8 free the memory of a compilation as soon as it has ended. By default that waits until no other function is to be compiled, and
 * the first burst of requests makes hundreds of them due at once. The benefit: tens of megabytes less, which the process would keep.
 */
export function freeCompilationsEarly(): void {
  setFlagsFromString('--no-maglev-destroy-on-background');
}
