import { runComponent } from '@kubelab/component-base';
import { composeInit } from './init.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(composeInit, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
