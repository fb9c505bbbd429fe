import { runComponent } from '@kubelab/component-base';
import { node } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(node, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
