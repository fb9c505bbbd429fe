import { runComponent } from '@kubelab/component-base';
import { dockerApi } from './member.ts';

export async function main(argv: readonly string[]): Promise<void> {
  await runComponent(dockerApi, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
