import { runComponent } from '@kubelab/component-base';
import { envtestApiserver } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(envtestApiserver, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
