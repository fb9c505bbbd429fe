import type { KubeletOptions as FlagOptions } from './context.ts';
import type { ReleasedOptions } from './released-options.ts';

export type KubeletOptions = FlagOptions | ReleasedOptions;
export { createKubelet, type Kubelet } from './kubelet.ts';
export { kubeletFlags } from './flags.ts';
export type { Runtime } from './runtime/types.ts';
