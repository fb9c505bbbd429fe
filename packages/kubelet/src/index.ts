export type { KubeletOptions } from './context.ts';
export { createKubelet, type Kubelet } from './kubelet.ts';
export { kubeletFlags } from './flags.ts';
export type { Runtime } from './runtime/types.ts';
