import { setTimeout as delay } from 'node:timers/promises';
import { cpuNanoseconds, pssMegabytes } from '@kubelab/component-base/processes';
import { TestLab } from '../../tests/support/lab.ts';
import { withoutUpstream } from '../../tests/support/upstream.ts';
import { Plane } from '../beside/plane.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { memberProcesses } from '../support/lab-processes.ts';
import { totalOf } from '../support/usage.ts';

const ROUNDS = 3;
const SIDE_BY_SIDE = 30;
const SETTLE_S = 10;
const WINDOW_S = 20;
const UP_MS = 300_000;

/**
 * Compares the startup time of `kubelab up --light` with that of upstream's etcd and kube-apiserver, in
 * alternating runs. Then measures the memory and CPU usage of many idle light labs.
 */
export const light: Measure = {
  name: 'light',
  summary: `startup time of a light lab compared with etcd and kube-apiserver, and the cost of ${SIDE_BY_SIDE} idle labs`,
  async run(context) {
    // The first lab's startup is not timed, because it bundles the sources and fills the compile cache. That
    // lab keeps running, and becomes idle while the timed labs start.
    const first = await up(context, 'first');
    const [ours, theirs]: [number[], number[]] = [[], []];
    for (let round = 1; round <= ROUNDS; round++) {
      const [lab, seconds] = await timed(() => up(context, `round${round}`));
      await lab.remove();
      ours.push(seconds);
      if (withoutUpstream === false) theirs.push(await startOfUpstream());
    }
    const upstream = { what: `etcd and kube-apiserver ready, median of ${ROUNDS}`, unit: 's' } as const;
    const rows: Row[] = [
      { what: `ready, median of ${ROUNDS}`, unit: 's', value: median(ours), samples: ours },
      withoutUpstream === false
        ? { ...upstream, value: median(theirs), samples: theirs }
        : { ...upstream, skipped: withoutUpstream },
    ];
    if (theirs.length > 0)
      rows.push({ what: 'ours ÷ theirs', unit: '×', value: median(ours) / median(theirs), atMost: 0.33 });
    // Measure one lab's memory before starting more labs. All labs share the Node.js binary's pages, so more
    // labs would lower each lab's PSS.
    const alone = await totalOf(await pidsOf(first), pssMegabytes);
    rows.push({ what: 'all processes of one lab, PSS', unit: 'MB', value: alone, atMost: 150 });
    return [...rows, ...(await sideBySide(context))];
  },
};

async function sideBySide(context: BenchContext): Promise<Row[]> {
  context.tell(`starting ${SIDE_BY_SIDE} labs at once, then measuring them for ${WINDOW_S} s`);
  // Disable the listener limit, because each lab adds an exit listener that removes its logs.
  process.setMaxListeners(0);
  const [labs, seconds] = await timed(() =>
    Promise.all(Array.from({ length: SIDE_BY_SIDE }, (_, i) => up(context, `many${i}`))),
  );
  const pids = (await Promise.all(labs.map(pidsOf))).flat();
  await delay(SETTLE_S * 1000);
  const cpuSeconds = async () => (await totalOf(pids, cpuNanoseconds)) / 1e9;
  const before = await cpuSeconds();
  await delay(WINDOW_S * 1000);
  const percent = (100 * ((await cpuSeconds()) - before)) / WINDOW_S / SIDE_BY_SIDE;
  return [
    { what: `time to start ${SIDE_BY_SIDE} labs in parallel`, unit: 's', value: seconds },
    { what: `${SIDE_BY_SIDE} idle labs, PSS`, unit: 'MB', value: await totalOf(pids, pssMegabytes) },
    { what: 'CPU per idle lab', unit: '% of a core', value: percent, atMost: 0.5 },
  ];
}

async function up(context: BenchContext, purpose: string): Promise<TestLab> {
  const lab = new TestLab(purpose);
  context.defer(() => lab.remove());
  await lab.ok(['up', '--light'], { timeoutMs: UP_MS });
  return lab;
}

/**
 * Returns the startup time of upstream's control plane in seconds. This excludes creating certificates, while
 * a lab's startup time includes it.
 */
async function startOfUpstream(): Promise<number> {
  const plane = await Plane.prepare('theirs');
  try {
    return (await timed(() => plane.start()))[1];
  } finally {
    await plane.stop();
  }
}

/**
 * Returns the pids of a light lab's supervisor process, which runs all components, and of the supervisor's
 * descendants.
 */
async function pidsOf(lab: TestLab): Promise<number[]> {
  return (await memberProcesses(lab)).map(({ pid }) => pid);
}

async function timed<T>(work: () => Promise<T>): Promise<[T, number]> {
  const startMs = performance.now();
  return [await work(), (performance.now() - startMs) / 1000];
}
