import { Pod } from '@kubelab/api';
import { createClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { EditedLab } from '../../tests/support/edited-lab.ts';
import { TestLab } from '../../tests/support/lab.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';

const ROUNDS = 5;
const SCORES = 'packages/scheduler/src/scores/index.ts';

/**
 * Edits a score plugin in a copy of the checkout, restarts the schedulers, and waits until a pod shows the
 * effect.
 */
export const restart: Measure = {
  name: 'restart',
  summary: 'time from saving an edit of the scheduler to its effect, compared with starting a light lab',
  async run(context) {
    const rows: Row[] = [];
    for (const driver of ['hollow', 'netns'] as const) {
      const skipped = context.drivers.has(driver)
        ? context.drivers.get(driver)
        : 'the driver was not selected';
      if (skipped === undefined) rows.push(...(await measure(context, driver)));
      else rows.push({ what: `edit to effect (${driver})`, unit: 's', skipped });
    }
    return rows;
  },
};

async function measure(context: BenchContext, driver: string): Promise<Row[]> {
  const lab = new EditedLab('bench');
  context.defer(() => lab.remove());
  await lab.copyCheckout();
  await lab.ok(['up', '--driver', driver]);
  const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'kubelab-bench' });
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  context.defer(() => client.close());
  const original = lab.read(SCORES);

  const edit = async (round: number) => {
    const node = `node-${1 + (round % 3)}`;
    const plugin = `{ name: 'Bench', score: () => ({ score: ({ name }) => (name === '${node}' ? 100 : 0) }) }`;
    lab.write(SCORES, original.replace(/^\];/m, `{ plugin: ${plugin}, weight: 100 }];`));
    await lab.ok(['restart', 'scheduler']);

    const metadata = { name: `round-${round}`, namespace: 'default' };
    // The pod is never started, so that only the scheduler uses the CPU.
    await client.create(Pod, {
      metadata,
      spec: { containers: [{ name: 'a', image: 'none', imagePullPolicy: 'Never' }] },
    });
    const bound = await eventually(
      'the pod is bound',
      async () => (await client.get(Pod, metadata)).spec.nodeName,
      60_000,
      10,
    );
    if (bound !== node) throw new Error(`the pod is on ${bound}, but the edited plugin prefers ${node}`);
  };

  const [edits, lights]: [number[], number[]] = [[], []];
  for (let round = 0; round <= ROUNDS; round++) {
    const light = new TestLab('light');
    context.defer(() => light.remove());
    lights.push(await secondsOf(() => light.ok(['up', '--light'])));
    await light.remove();
    edits.push(await secondsOf(() => edit(round)));
  }
  await lab.remove();

  // The first round fills the caches of compiled code.
  const [first = 0, ...samples] = edits;
  const light = median(lights.slice(1));
  return [
    { what: `first edit to effect (${driver})`, unit: 's', value: first },
    { what: `edit to effect (${driver}), median of ${ROUNDS}`, unit: 's', value: median(samples), samples },
    { what: `up --light beside ${driver}, median of ${ROUNDS}`, unit: 's', value: light },
    { what: `edit ÷ up --light (${driver})`, unit: '×', value: median(samples) / light, atMost: 1.5 },
  ];
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}
