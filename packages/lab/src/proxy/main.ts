import { runComponent } from '@kubelab/component-base';
import { proxy } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(proxy, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
