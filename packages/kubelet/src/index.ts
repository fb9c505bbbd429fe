export type { Runtime } from './core/runtime.ts';
export { kubeletFlags } from './flags.ts';
export { createKubelet } from './kubelet.ts';
