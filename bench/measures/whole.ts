import { setTimeout as delay } from 'node:timers/promises';
import { cpuNanoseconds, pssMegabytes } from '@kubelab/component-base/processes';
import { UPSTREAM_DIR, withoutUpstream } from '../../tests/support/upstream.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { createDeployment, loadImage, SMALL_LAB, startLab } from '../support/bench-lab.ts';
import { labProcesses } from '../support/lab-processes.ts';
import { isServing, PodWatch } from '../support/pod-watch.ts';
import { totalOf } from '../support/usage.ts';

const SETTLE_S = 30;
const WINDOW_S = 20;
const OURS = [...SMALL_LAB, '--timings', 'kubernetes'];
/** A plain Kubernetes node has no add-ons, so only kubelab's side pays for them. */
const NO_ADDONS = 'load-balancer=false,ingress=false,gateway-api=false,metrics=false,storage=false';
const THEIRS = [
  ...OURS,
  '--upstream',
  'all',
  '--upstream-dir',
  UPSTREAM_DIR,
  '--addons',
  NO_ADDONS,
  '--publish-services',
  'none',
];

const FIGURES = [
  { key: 'seconds', what: 'time until the first pod is Ready', unit: 's', atMost: 0.5 },
  { key: 'megabytes', what: 'memory of all processes, PSS', unit: 'MB', atMost: 0.55 },
  { key: 'cpuPercent', what: 'idle CPU', unit: '% of a core', atMost: 0.5 },
] as const;

type Sample = Record<(typeof FIGURES)[number]['key'], number>;

/**
 * Compares a one-node lab with the same lab on upstream's etcd, API server, scheduler and controller manager.
 * Both have kubelab's node, because the real kubelet changes kernel settings of the whole machine.
 */
export const whole: Measure = {
  name: 'whole',
  summary: 'a one-node lab compared with "--upstream all": time to the first pod, memory and idle CPU',
  async run(context) {
    const skipped = withoutUpstream || context.drivers.get('netns');
    if (skipped !== undefined) return FIGURES.map(({ what }) => ({ what, unit: '×', skipped }));

    // The first lab bundles the sources and fills the code cache.
    await (await startLab(context, 'netns', OURS)).lab.remove();
    const rounds: { readonly ours: Sample; readonly theirs: Sample }[] = [];
    for (let round = 1; round <= context.choices.rounds; round++) {
      rounds.push({ ours: await sample(context, OURS), theirs: await sample(context, THEIRS) });
      context.tell(`round ${round}: ${JSON.stringify(rounds.at(-1))}`);
    }

    return FIGURES.map(({ key, what, unit, atMost }): Row => {
      const samples = rounds.map(({ ours, theirs }) => ours[key] / theirs[key]);
      const usual = (side: 'ours' | 'theirs') => median(rounds.map((each) => each[side][key])).toFixed(1);
      const note = `${usual('ours')} against ${usual('theirs')} ${unit}`;
      return { what, unit: '×', value: median(samples), samples, atMost, note };
    });
  },
};

async function sample(context: BenchContext, words: readonly string[]): Promise<Sample> {
  const startMs = performance.now();
  const started = await startLab(context, 'netns', words);
  const pods = await PodWatch.start(context, started.client);
  await createDeployment(started.client, await loadImage(started), 1);
  const readyMs = await pods.until('the pod is Ready', (list) => list.some(isServing));

  await delay(SETTLE_S * 1000);
  const pids = (await labProcesses(started.lab)).map(({ pid }) => pid);
  const before = await totalOf(pids, cpuNanoseconds);
  await delay(WINDOW_S * 1000);
  const cpuSeconds = ((await totalOf(pids, cpuNanoseconds)) - before) / 1e9;
  const megabytes = await totalOf(pids, pssMegabytes);

  await started.lab.remove();
  return { seconds: (readyMs - startMs) / 1000, megabytes, cpuPercent: (100 * cpuSeconds) / WINDOW_S };
}
