import { runComponent } from '@kubelab/component-base';
import { lb } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(lb, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
