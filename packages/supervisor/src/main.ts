import { runComponent } from '@kubelab/component-base';
import { supervisor } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(supervisor, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
