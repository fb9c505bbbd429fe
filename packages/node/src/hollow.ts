import { parseFlags, UsageError } from '@kubelab/component-base';
import { kubeletCommand } from './children.ts';
import { nodeFlags } from './flags.ts';

/** The arguments of the only process that a hollow node with these arguments would start. */
export function hollowKubeletArguments(argv: readonly string[]): readonly string[] {
  const flags = parseFlags(nodeFlags, { argv });
  if (flags.runtime !== 'hollow') throw new UsageError('only a hollow node can share a process');
  const [, ...words] = kubeletCommand(flags, { nodeIp: flags['node-ip'] ?? '127.0.0.1' }).args;
  // Files would be most of what a pod costs its node.
  return ['--hollow-pod-files=false', ...words];
}
