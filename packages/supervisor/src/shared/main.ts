import { runComponent } from '@kubelab/component-base';
import { sharedProcess } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(sharedProcess, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
