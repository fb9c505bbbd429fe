import { Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { Measure } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { loadImage, SMALL_LAB, startLab } from '../support/bench-lab.ts';
import { realDriver } from '../support/drivers.ts';
import { createAndStart, nodeEngine, recipeOf } from '../support/node-engine.ts';
import { PodWatch } from '../support/pod-watch.ts';
import { compareRuntimes, NODE, podOnNode } from './runtimes.ts';

const ROUNDS = 10;
const FIGURE = 1.5;

/**
 * Measures the time from when a pod is bound to a node until it is Running, as seen by a watch. As a
 * baseline, it also creates and starts the pod's pause and application containers directly in the node's
 * container engine, with the same mounts and limits. The two measurements alternate and never overlap.
 */
export const podStart: Measure = {
  name: 'pod-start',
  summary: "time from binding a pod until Running, compared with the engine's own create and start",
  async run(context) {
    const driver = realDriver(context.drivers);
    if (driver === undefined) {
      const skipped = 'no driver with real containers works on this machine (or a static busybox is missing)';
      return [{ what: 'pod start ÷ engine', unit: '×', atMost: FIGURE, skipped }];
    }
    const bench = await startLab(context, driver, [...SMALL_LAB, '--runtime', 'docker']);
    const image = await loadImage(bench);
    const pods = await PodWatch.start(context, bench.client);
    // This pod keeps running, because the baseline measurement copies the pod's containers and mounts the
    // pod's volumes.
    await timePod(bench.client, pods, 'pattern', image);
    const engine = await nodeEngine(bench.lab, NODE);
    const recipe = await recipeOf(engine, 'pattern');
    await createAndStart(engine, recipe);

    const kubelet: number[] = [];
    const alone: number[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      const name = `pod-${round}`;
      kubelet.push(await timePod(bench.client, pods, name, image));
      await bench.client.delete(Pod, { name, namespace: 'default' }, { gracePeriodSeconds: 0 });
      await pods.until(`${name} is gone`, (list) => list.every(({ metadata }) => metadata.name !== name));
      alone.push(await createAndStart(engine, recipe));
      context.tell(`round ${round}: ${kubelet.at(-1)?.toFixed(0)} ms, engine ${alone.at(-1)?.toFixed(0)} ms`);
    }
    const ratio = median(kubelet) / median(alone);
    await bench.lab.remove();
    return [
      {
        what: `bound → Running, median of ${ROUNDS} (${driver})`,
        unit: 'ms',
        value: median(kubelet),
        samples: kubelet,
      },
      { what: 'engine alone: create and start both', unit: 'ms', value: median(alone), samples: alone },
      { what: 'pod start ÷ engine', unit: '×', value: ratio, atMost: FIGURE },
      ...(await compareRuntimes(context, driver)),
    ];
  },
};

/**
 * Creates a pod, and returns the time in milliseconds from when it is bound to a node until it is Running.
 */
async function timePod(client: KubeClient, pods: PodWatch, name: string, image: string): Promise<number> {
  const find = (holds: (pod: Pick<Pod, 'spec' | 'status'>) => boolean) =>
    pods.until(`${name} is bound and running`, (list) =>
      list.some((pod) => pod.metadata.name === name && holds(pod as Pod)),
    );
  const bound = find(({ spec }) => spec.nodeName !== undefined);
  const running = find(({ status }) => status?.phase === 'Running');
  await client.create(Pod, podOnNode(name, image));
  return (await running) - (await bound);
}
