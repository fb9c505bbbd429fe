import { runComponent } from '@kubelab/component-base';
import { dns } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(dns, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
