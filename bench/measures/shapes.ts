import { setTimeout as delay } from 'node:timers/promises';
import { Deployment, Service } from '@kubelab/api';
import { must } from '@kubelab/component-base';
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
/**
 * The warm-up creates `pods` pods, and then repeats the shape's work until it has handled `WARM_OBJECTS`, at
 * most `runsMax` times. V8 needs that to compile the code, while upstream only has to fill its caches.
 */
const WARM_UP = { ours: { pods: 300, runsMax: 4 }, theirs: { pods: 10, runsMax: 1 } } as const;
const WARM_OBJECTS = 200;
const IDLE_MS = 1000;
const QUIET_MS = 300;
const QUIET_CPU_MS = 15;
const QUIET_TRIES_MAX = 50;

/**
 * Measures the CPU time per object of many kinds of work, in a small cluster and in one that is ten times as
 * large.
 */
export const shapes: Measure = {
  name: 'shapes',
  summary: 'how the cost per object grows with the cluster, relative to upstream Kubernetes (only if named)',
  isOnlyByName: true,
  async run(context) {
    const { rows: names, isAlone } = context.choices;
    if (withoutUpstream !== false && !isAlone)
      return [{ what: 'comparison with upstream Kubernetes', unit: '×', skipped: withoutUpstream }];
    await bundleMembers();
    const wanted = Object.entries(SHAPES)
      .filter(([name]) => names.length === 0 || names.includes(name))
      .map(([name, shape]) => ({ name, ...shape }));
    const rows: Row[] = [];
    for (const group of Map.groupBy(wanted, ({ name, sharedCluster }) => sharedCluster ?? name).values()) {
      const { lab } = must(group[0]);
      const skipped = lab && context.drivers.get(lab.driver);
      const without = (why: Partial<Row>) =>
        group.map(({ name }): Row => ({ what: name, unit: '×', ...why }));
      if (skipped !== undefined) rows.push(...without({ skipped }));
      else
        rows.push(
          ...(await rowsOf(context, group).catch((error: unknown) => without({ failed: String(error) }))),
        );
    }
    return rows;
  },
};

/** Shapes that run in the same cluster. */
type Group = readonly (Shape & { readonly name: string })[];

function scaledFor({ pods = PODS }: BenchContext): Run['scaled'] {
  return (count) => Math.max(2, Math.round((count * pods) / PODS));
}

async function rowsOf(context: BenchContext, group: Group): Promise<Row[]> {
  const { size, lab } = must(group[0]);
  const small = scaledFor(context)(size / 10);
  const large = small * 10;
  const measureSide = async (side: Side) => {
    const costs: number[][] = [];
    // A lab's nodes are set when it starts, so each size needs its own lab.
    for (const sizes of lab ? [[small], [large]] : [[small, large]])
      costs.push(...(await costsMs(context, group, side, sizes)));
    return group.map((_, i) => {
      const [smallMs = 0, largeMs = 0] = costs.map((ofSize) => ofSize[i]);
      return { largeMs, growth: largeMs / smallMs, text: `${digits(smallMs)} and ${digits(largeMs)} ms` };
    });
  };
  const ofOurs = await measureSide('ours');
  const ofTheirs = context.choices.isAlone || lab ? [] : await measureSide('theirs');
  return group.flatMap(({ name, per, has }, i): Row[] => {
    const [ours, theirs] = [must(ofOurs[i]), ofTheirs[i]];
    const note = `${ours.text} per ${per}, with ${small} and ${large} ${has}`;
    const growth: Row = { what: `${name}: growth`, unit: '×', value: ours.growth, atMost: GROWTH_MAX, note };
    if (theirs === undefined) return [growth];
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
  });
}

/** Grows a new cluster to each size. For each size, returns each shape's median CPU time per object. */
async function costsMs(
  outer: BenchContext,
  group: Group,
  side: Side,
  sizes: readonly number[],
): Promise<number[][]> {
  const cleanups: Parameters<BenchContext['defer']>[0][] = [];
  const cleanUp = async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  };
  outer.defer(cleanUp);
  const context: BenchContext = { ...outer, defer: (cleanup) => void cleanups.push(cleanup) };
  try {
    const first = must(group[0]);
    const { cluster, pids } = first.lab
      ? await inLab(context, first.lab, Math.max(...sizes))
      : await onPlane(context, side);
    context.defer(() => cluster.close());
    const scaled = scaledFor(context);
    const { rounds } = context.choices;
    const { pods, runsMax } = WARM_UP[side];

    const costMs = async (shape: Group[number], size: number) => {
      const samples: number[] = [];
      for (let run = 0; samples.length < rounds; run++) {
        // After the first size, only a short run needs another warm-up, to fill the caches.
        const needsWarmUp = (count: number) =>
          size === sizes[0]
            ? run < runsMax && run * count < scaled(WARM_OBJECTS)
            : run === 0 && count < scaled(WARM_OBJECTS);
        const measure: Run['measure'] = async (count, work) => {
          if (needsWarmUp(count)) await work();
          else samples.push((await cpuMsOf(pids, work)) / count);
        };
        const undo: Run['undo'] = async (steps) => {
          if (shape !== group.at(-1) || size !== sizes.at(-1) || samples.length < rounds) await steps();
        };
        await shape.work(cluster, { name: `${shape.name}-${size}-${run}`, size, scaled, measure, undo });
      }
      context.tell(`${shape.name}, ${side}, size ${size}: ${samples.map(digits).join(', ')} ms`);
      return median(samples);
    };

    await warmUp(cluster, scaled(pods));
    await first.setUp?.(cluster);
    const costs: number[][] = [];
    for (const size of sizes) {
      await first.grow?.(cluster, size);
      const ofSize: number[] = [];
      for (const shape of group) ofSize.push(await costMs(shape, size));
      costs.push(ofSize);
    }
    return costs;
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

/**
 * Returns the CPU time that the work causes, including deferred work, but not what the processes use when
 * idle.
 */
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
  const idleShare = (await usedDuring(IDLE_MS)) / IDLE_MS;
  const [startMs, beforeMs] = [performance.now(), await usedMs()];
  await work();
  await untilQuiet(idleShare);
  const totalMs = (await usedMs()) - beforeMs;
  const tookMs = performance.now() - startMs;
  // Take the lower of two readings, because a garbage collection or delayed work would inflate one.
  const idleMs = tookMs * Math.min(idleShare, (await usedDuring(IDLE_MS)) / IDLE_MS);
  // If the work is tiny, the estimate may exceed the total.
  return idleMs < totalMs ? totalMs - idleMs : totalMs;
}
