import { runComponent } from '@kubelab/component-base';
import { kubeProxy } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(kubeProxy, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
