import { quantityValue } from '@kubelab/api/quantity';
import type { KubeletFlags } from '../flags.ts';

export type LogLimitFlags = Partial<Pick<KubeletFlags, 'container-log-max-size' | 'container-log-max-files'>>;

export interface LogLimits {
  readonly fileBytesMax: number;
  readonly filesMax: number;
}

/**
 * Returns the log limits that the flags set. The defaults are left to the caller, because they depend on
 * whether the kubelet or the runtime writes the files.
 */
export function logLimits(flags: LogLimitFlags): Partial<LogLimits> {
  const { 'container-log-max-size': size, 'container-log-max-files': filesMax } = flags;
  return {
    ...(size !== undefined && { fileBytesMax: Math.ceil(quantityValue(size) ?? 0) }),
    ...(filesMax !== undefined && { filesMax }),
  };
}
