import { runComponent } from '@kubelab/component-base';
import { controllerManager } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(controllerManager, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
