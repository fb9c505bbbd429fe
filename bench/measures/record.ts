import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { TestLab } from '../../tests/support/lab.ts';
import type { Measure } from '../core/measure.ts';

const ROLLOUTS = 3;
const RUN_SECONDS = 600;
const REST_SECONDS = Number(process.env.BENCH_REST_SECONDS ?? 20);
const PODS_OF_NODE = 34;

/**
 * Measures the size of the file that `kubelab record` writes. An idle lab writes to etcd at a steady rate, so
 * the file's growth during a short idle period is extrapolated to ten minutes.
 */
export const record: Measure = {
  name: 'record',
  summary: `size of a ten-minute recording in which 100 pods are started and replaced ${ROLLOUTS} times`,
  async run(context) {
    const { pods = 100 } = context;
    const lab = new TestLab('record');
    context.defer(() => lab.remove());
    const kubectl = (...words: string[]) => lab.ok(['kubectl', '--', ...words], { timeoutMs: 900_000 });
    await lab.ok(['up', '--light', '--timings=lab', `--nodes=${Math.ceil(pods / PODS_OF_NODE)}`]);
    await kubectl('create', 'deployment', 'web', '--image=web:0', `--replicas=${pods}`);
    await kubectl('expose', 'deployment/web', '--port=80');
    for (let round = 0; round <= ROLLOUTS; round++) {
      await kubectl('set', 'image', 'deployment/web', `web=web:${round}`);
      await kubectl('rollout', 'status', 'deployment/web');
    }
    const file = join(lab.home, 'run.html');
    const measure = async () => {
      const startMs = performance.now();
      // Raise `--max-size`. Otherwise, `record` would drop data to stay within the default limit, and the
      // benchmark would not measure the full size.
      await lab.ok(['record', file, '--max-size=200M'], { timeoutMs: 900_000 });
      return {
        startMs,
        seconds: (performance.now() - startMs) / 1000,
        megabytes: (await stat(file)).size / 1e6,
      };
    };
    // The first `kubelab record` also builds the dashboard, so only the duration of the second is reported.
    const first = await measure();
    await delay(REST_SECONDS * 1000);
    const second = await measure();
    const growth =
      ((second.megabytes - first.megabytes) * RUN_SECONDS * 1000) / (second.startMs - first.startMs);
    const stated = pods === 100 ? { atMost: 10 } : {};
    return [
      { what: `the file after the rollouts of ${pods} pods`, unit: 'MB', value: first.megabytes },
      { what: 'after ten more idle minutes', unit: 'MB', value: first.megabytes + growth, ...stated },
      { what: 'duration of kubelab record', unit: 's', value: second.seconds },
    ];
  },
};
