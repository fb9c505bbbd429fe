import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { buildComposeImage, ComposeLab } from '../../tests/support/compose-lab.ts';
import { startEngine } from '../../tests/support/engine.ts';
import type { BenchContext } from '../core/measure.ts';
import { nodeReady } from './bench-lab.ts';

export interface ComposeBench {
  readonly lab: ComposeLab;
  readonly client: KubeClient;
  /** The time from `docker compose up` until the nodes are Ready. */
  readonly readySeconds: number;
}

/** Builds the image and starts a Compose lab, which is removed when the benchmark ends. */
export async function startComposeLab(context: BenchContext): Promise<ComposeBench> {
  context.defer(await startEngine());
  await buildComposeImage();
  const lab = await ComposeLab.create();
  context.defer(() => lab.remove());

  const startMs = performance.now();
  await lab.compose('up', '-d');
  const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'kubelab-bench' });
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  context.defer(() => client.close());
  for (const node of ['node-1', 'node-2', 'node-3']) await nodeReady(client, node);
  return { lab, client, readySeconds: (performance.now() - startMs) / 1000 };
}
