import { setTimeout as delay } from 'node:timers/promises';
import { Deployment, Service } from '@kubelab/api';
import { cpuNanoseconds } from '@kubelab/component-base/processes';
import { bundleMembers } from '@kubelab/lab/processes';
import { withoutUpstream } from '../../tests/support/upstream.ts';
import { Plane, type Side } from '../beside/plane.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { digits } from '../core/table.ts';
import { apiServerShapes } from '../shapes/api-server.ts';
import { Cluster } from '../shapes/cluster.ts';
import { controllerShapes } from '../shapes/controllers.ts';
import { nodeShapes } from '../shapes/nodes.ts';
import { serviceOf, workloadOf } from '../shapes/objects.ts';
import { schedulingShapes } from '../shapes/scheduling.ts';
import type { Run, Shape } from '../shapes/shape.ts';
import { startLab } from '../support/bench-lab.ts';
import { labProcesses } from '../support/lab-processes.ts';
import { totalOf } from '../support/usage.ts';

const SHAPES = { ...schedulingShapes, ...controllerShapes, ...apiServerShapes, ...nodeShapes };
export const SHAPE_ROWS = Object.keys(SHAPES);

/** The value of `--pods` at which the shapes have their full size. */
const PODS = 3000;
const GROWTH_MAX = 1.5;
const WARM_UP_PODS = 300;
const WARM_UP_RUNS = 2;
const IDLE_MS = 1000;
const QUIET_MS = 300;
const QUIET_CPU_MS = 15;
const QUIET_TRIES_MAX = 50;

/** Measures the CPU time per object of many kinds of work, in a small cluster and in one that is ten times as large. */
export const shapes: Measure = {
  name: 'shapes',
  summary: 'how the cost per object grows with the cluster, relative to upstream Kubernetes (only if named)',
  isOnlyByName: true,
  async run(context) {
    const { rows: names, isAlone } = context.choices;
    if (withoutUpstream !== false && !isAlone)
      return [{ what: 'comparison with upstream Kubernetes', unit: '×', skipped: withoutUpstream }];
    await bundleMembers();
    const rows: Row[] = [];
    for (const [name, shape] of Object.entries(SHAPES)) {
      if (names.length > 0 && !names.includes(name)) continue;
      const skipped = shape.lab && context.drivers.get(shape.lab.driver);
      if (skipped !== undefined) rows.push({ what: name, unit: '×', skipped });
      else
        rows.push(
          ...(await rowsOf(context, name, shape).catch((error: unknown): Row[] => [
            { what: name, unit: '×', failed: String(error) },
          ])),
        );
    }
    return rows;
  },
};

function scaledFor({ pods = PODS }: BenchContext): Run['scaled'] {
  return (count) => Math.max(2, Math.round((count * pods) / PODS));
}

async function rowsOf(context: BenchContext, name: string, shape: Shape): Promise<Row[]> {
  const small = scaledFor(context)(shape.size / 10);
  const measureSide = async (side: Side) => {
    const [smallMs, largeMs] = [
      await costMs(context, shape, side, small),
      await costMs(context, shape, side, small * 10),
    ];
    const text = `${digits(smallMs)} and ${digits(largeMs)} ms`;
    context.tell(`${name}, ${side}: ${text}`);
    return { largeMs, growth: largeMs / smallMs, text };
  };
  const ours = await measureSide('ours');
  const note = `${ours.text} per ${shape.per}, with ${small} and ${small * 10} ${shape.has}`;
  const growth: Row = { what: `${name}: growth`, unit: '×', value: ours.growth, atMost: GROWTH_MAX, note };
  if (context.choices.isAlone || shape.lab !== undefined) return [growth];
  const theirs = await measureSide('theirs');
  return [
    { ...growth, atMost: Math.max(GROWTH_MAX, Number(theirs.growth.toFixed(2))) },
    {
      what: `${name}: large size, relative to upstream`,
      unit: '×',
      value: ours.largeMs / theirs.largeMs,
      atMost: 1,
      note: `upstream: ${theirs.text}`,
    },
  ];
}

/** Returns the median CPU time per object in a new cluster of this size. */
async function costMs(outer: BenchContext, shape: Shape, side: Side, size: number): Promise<number> {
  const cleanups: Parameters<BenchContext['defer']>[0][] = [];
  const cleanUp = async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  };
  outer.defer(cleanUp);
  const context: BenchContext = { ...outer, defer: (cleanup) => void cleanups.push(cleanup) };
  try {
    const { cluster, pids } = shape.lab
      ? await inLab(context, shape.lab, size)
      : await onPlane(context, side);
    context.defer(() => cluster.close());
    const scaled = scaledFor(context);
    await warmUp(cluster, scaled(WARM_UP_PODS));
    await shape.prepare?.(cluster, size);
    const samples: number[] = [];
    for (let round = 0; round < WARM_UP_RUNS + context.choices.rounds; round++) {
      const measure: Run['measure'] = async (count, work) => {
        if (round < WARM_UP_RUNS) await work();
        else samples.push((await cpuMsOf(pids, work)) / count);
      };
      await shape.work(cluster, { name: `run-${round}`, size, scaled, measure });
    }
    return median(samples);
  } finally {
    await cleanUp();
  }
}

async function onPlane(context: BenchContext, side: Side) {
  const plane = await Plane.prepare(side);
  context.defer(() => plane.stop());
  await plane.start();
  plane.add('scheduler');
  // The nodes are only objects, and send no heartbeats.
  plane.add('controller-manager', { controllers: '*,-node-lifecycle-controller' });
  const cluster = new Cluster(await plane.client(), plane.wire);
  cluster.playKubelet();
  return { cluster, pids: plane.pidsOf(['etcd', 'apiserver', 'scheduler', 'controller-manager']) };
}

async function inLab(context: BenchContext, { driver, nodes }: NonNullable<Shape['lab']>, size: number) {
  const words = [`--nodes=${nodes(size)}`, '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
  const { lab, client } = await startLab(context, driver, words);
  const pids = (await labProcesses(lab)).filter(({ isOurs }) => isOurs).map(({ pid }) => pid);
  return { cluster: new Cluster(client), pids };
}

/**
 * Lets V8 compile the common code. Otherwise only building the large cluster would do that, which would hide
 * growth. The pods fit no node, so they need no image.
 */
async function warmUp(cluster: Cluster, podCount: number): Promise<void> {
  await cluster.create(Service, 'warm-up', serviceOf('warm-up'));
  await cluster.create(
    Deployment,
    'warm-up',
    workloadOf('warm-up', podCount, { nodeSelector: { warm: 'up' } }),
  );
  await cluster.untilPods('warm-up', podCount, ({ status }) => status?.conditions !== undefined);
  await cluster.delete(Service, 'warm-up');
  await cluster.deleteWorkload(Deployment, 'warm-up');
}

/** Returns the CPU time that the work causes, including deferred work, but not what the processes use when idle. */
async function cpuMsOf(pids: readonly number[], work: () => Promise<unknown>): Promise<number> {
  const usedMs = async () => (await totalOf(pids, cpuNanoseconds)) / 1e6;
  const usedDuring = async (ms: number) => {
    const beforeMs = await usedMs();
    await delay(ms);
    return (await usedMs()) - beforeMs;
  };
  const untilQuiet = async (idleShare: number) => {
    for (let i = 0; i < QUIET_TRIES_MAX; i++)
      if ((await usedDuring(QUIET_MS)) < QUIET_CPU_MS + idleShare * QUIET_MS) return;
  };
  await untilQuiet(0);
  // Take the lower of two readings, because a garbage collection would inflate one.
  const idleShare = Math.min(await usedDuring(IDLE_MS), await usedDuring(IDLE_MS)) / IDLE_MS;
  const [startMs, beforeMs] = [performance.now(), await usedMs()];
  await work();
  await untilQuiet(idleShare);
  const totalMs = (await usedMs()) - beforeMs;
  const idleMs = idleShare * (performance.now() - startMs);
  // If the work is tiny, the estimate may exceed the total.
  return idleMs < totalMs ? totalMs - idleMs : totalMs;
}
