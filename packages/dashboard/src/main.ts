import { runComponent } from '@kubelab/component-base';
import { dashboard } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(dashboard, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
