import { Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { createDeployment, loadImage, SELECTOR, startLab } from '../support/bench-lab.ts';
import { type DriverName, realDriver } from '../support/drivers.ts';
import { isServing } from '../support/pod-watch.ts';

const ROUNDS = 5;
const PODS = 50;
/**
 * The number of pods to delete before a reset. The Deployment replaces them, so the reset must restore the
 * originals and delete the replacements.
 */
const REPLACED = 5;
const READY_MS = 180_000;

/**
 * Times `kubelab reset`. The command returns once the saved pods are Ready again, and all other pods and
 * their containers are deleted.
 */
export const reset: Measure = {
  name: 'reset',
  summary: `kubelab reset of a lab with ${PODS} pods, of which ${2 * REPLACED} differ`,
  async run(context) {
    const driver = realDriver(context.drivers);
    const skipped = 'no driver with real containers works on this machine (or a static busybox is missing)';
    return [
      await resets(context, 'hollow', 1),
      driver === undefined
        ? { what: 'with containers', unit: 's', atMost: 3, skipped }
        : await resets(context, driver, 3),
    ];
  },
};

async function resets(context: BenchContext, driver: DriverName, atMost: number): Promise<Row> {
  const bench = await startLab(context, driver);
  const { lab, client } = bench;
  const readyPods = () =>
    eventually(
      `${PODS} pods are Ready`,
      async () => {
        const { items } = await client.list(Pod, { namespace: 'default', labelSelector: SELECTOR });
        return items.length === PODS && items.every(isServing) ? items : undefined;
      },
      READY_MS,
      500,
    );
  await createDeployment(client, await loadImage(bench), PODS);
  const saved = await readyPods();
  await lab.ok(['save', 'bench']);
  const samples: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    for (const { metadata } of saved.slice(round * REPLACED, (round + 1) * REPLACED))
      await client.delete(Pod, { name: metadata.name, namespace: 'default' });
    await readyPods();
    const startMs = performance.now();
    const said = await lab.ok(['reset', 'bench']);
    samples.push((performance.now() - startMs) / 1000);
    if (!said.includes(`${REPLACED} pods recreated`))
      throw new Error(`the reset made unexpected changes: ${said}`);
    context.tell(`${driver}, round ${round + 1}: the reset took ${samples.at(-1)?.toFixed(2)} s`);
  }
  await lab.remove();
  return { what: `median of ${ROUNDS} (${driver})`, unit: 's', value: median(samples), samples, atMost };
}
