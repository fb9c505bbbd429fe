import { runComponent } from '@kubelab/component-base';
import { helpers } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(helpers, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
