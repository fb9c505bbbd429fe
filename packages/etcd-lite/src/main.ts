import { isTuned, quietWorkers, runComponent } from '@kubelab/component-base';
import { etcdLite } from './member.ts';
import { runTool } from './tools/index.ts';
import { keepHeapSmall } from './tuning/small-heap.ts';

export async function main(argv: readonly string[]): Promise<void> {
  // The heap settings affect the whole process, so they are applied here.
  if (isTuned) keepHeapSmall();
  // The settings for V8's worker threads also affect the whole process.
  quietWorkers();
  // A tool such as `restore` runs in this process, and no etcd member is started.
  if (await runTool(argv)) return;
  await runComponent(etcdLite, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
