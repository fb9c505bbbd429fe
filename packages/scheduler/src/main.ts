import { runComponent } from '@kubelab/component-base';
import { scheduler } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(scheduler, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
