import { runComponent } from '@kubelab/component-base';
import { apiserver } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(apiserver, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
