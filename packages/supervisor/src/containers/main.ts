import { runComponent } from '@kubelab/component-base';
import { containerSupervisor } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(containerSupervisor, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
