import { parseFlags, UsageError } from '@kubelab/component-base';
import { kubeletCommand } from './children.ts';
import { nodeFlags } from './flags.ts';

/** Converts the arguments of a hollow node into those of its only process, the kubelet. */
export function hollowKubeletArguments(argv: readonly string[]): readonly string[] {
  const flags = parseFlags(nodeFlags, { argv });
  if (flags.runtime !== 'hollow')
    throw new UsageError('only a hollow node can share a process with other components');
  const [, ...words] = kubeletCommand(flags, { nodeIp: flags['node-ip'] ?? '127.0.0.1' }).args;
  // Skip writing pod files, which would otherwise be most of a hollow pod's cost.
  return ['--hollow-pod-files=false', ...words];
}
