import { isTuned, quietWorkers, runComponent } from '@kubelab/component-base';
import { etcdLite } from './member.ts';
import { runTool } from './tools/index.ts';
import { keepHeapSmall } from './tuning/small-heap.ts';

export async function main(argv: readonly string[]): Promise<void> {
  // The heap belongs to the process.
  if (isTuned) keepHeapSmall();
  // V8's threads belong to the process too.
  quietWorkers();
  // A tool such as `restore` takes the process instead of a member.
  if (await runTool(argv)) return;
  await runComponent(etcdLite, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
