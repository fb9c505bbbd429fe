import { runComponent } from '@kubelab/component-base';
import { ingress } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(ingress, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
