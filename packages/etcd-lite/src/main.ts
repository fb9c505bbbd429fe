import { isTuned, quietWorkers, runComponent } from '@kubelab/component-base';
import { etcdLite } from './member.ts';
import { runTool } from './tools/index.ts';
import { keepHeapSmall } from './tuning/small-heap.ts';

export async function main(argv: readonly string[]): Promise<void> {
  // The heap settings affect the whole process, so they are applied here.
  if (isTuned) keepHeapSmall();
  // V8's worker threads are shared by the whole process too.
  quietWorkers();
  // A tool such as `restore` runs in this process instead of a member.
  if (await runTool(argv)) return;
  await runComponent(etcdLite, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
