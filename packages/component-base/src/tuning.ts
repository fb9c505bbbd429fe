/**
 * False if the environment has `KUBELAB_TUNING=off`. The process then leaves out the optional optimizations for speed and memory
 * (`etcd-lite/src/tuning/`, Node's private functions in `rpc`, writes that block the event loop). Its answers stay the same, so an
 * optimization that is suspected of a fault can be ruled out. It belongs to the process, as V8's flags and the event loop do.
 */
export const isTuned = process.env['KUBELAB_TUNING'] !== 'off';
