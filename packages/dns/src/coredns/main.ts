import { runComponent } from '@kubelab/component-base';
import { coredns } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(coredns, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
