import { runComponent } from '@kubelab/component-base';
import { images } from './member.ts';

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(images, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
