import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Deployment, Event, Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { eventually } from '@kubelab/component-base/testing';
import { liveMemoryOf, probeEnvironment } from '../../tests/support/live-memory.ts';
import type { Measure, Row } from '../core/measure.ts';
import { type BenchLab, createDeployment, loadImage, SELECTOR, startLab } from '../support/bench-lab.ts';
import { labProcesses } from '../support/lab-processes.ts';

const PODS = Number(process.env['BENCH_PODS'] ?? 600);
const REST_S = Number(process.env['BENCH_REST_SECONDS'] ?? 10);
/**
 * The number of warm-up pods. It is enough to fill the API servers' watch histories, which keep 4,096 changes
 * per resource.
 */
const FIRST_PODS = 1400;
const PODS_AT_ONCE = 200;
const WAIT_MS = 120_000;
/**
 * Events and old etcd revisions are kept for this many seconds. The time is short, so that the retained data
 * does not look like a memory leak.
 */
const KEPT_S = 3;
/**
 * The number of Raft log entries between etcd checkpoints. The number is low, because etcd keeps up to 12 MiB
 * of entries in memory until the next checkpoint, which would look like a memory leak.
 */
const KEPT_ENTRIES = 200;
/** Memory changes up to this size are noise, because V8 constantly compiles and discards code. */
const NOISE_MB = 2;

type Heaps = ReadonlyMap<string, number>;

/**
 * Measures the memory of each process in a lab with simulated (hollow) nodes. It takes three samples: after a
 * warm-up, after many pods have been created and deleted, and after an idle period.
 */
export const growth: Measure = {
  name: 'growth',
  summary: `memory growth of each process over ${PODS} pods (BENCH_PODS) and ${REST_S} s idle (BENCH_REST_SECONDS)`,
  async run(context) {
    const folder = await mkdtemp(join(tmpdir(), 'kubelab-heaps-'));
    context.defer(() => rm(folder, { recursive: true }));
    const kept = ['event-ttl', 'etcd-compaction-interval'].map(
      (flag) => `--apiserver-arg=${flag}=${KEPT_S}s`,
    );
    const flags = [...kept, `--etcd-arg=snapshot-count=${KEPT_ENTRIES}`];
    const bench = await startLab(context, 'hollow', flags, probeEnvironment(folder));
    const churn = async (pods: number): Promise<Heaps> => {
      context.tell(`creating and deleting ${pods} pods`);
      for (let made = 0; made < pods; made += PODS_AT_ONCE) await makeAndDelete(bench);
      await forgotten(bench.client);
      return heapsOf(bench, folder);
    };
    // The warm-up pods fill the fixed-size buffers and let V8 compile the code.
    const before = await churn(FIRST_PODS);
    const after = await churn(PODS);
    await delay(REST_S * 1000);
    const rested = await heapsOf(bench, folder);
    return [rowOf(`over ${PODS} pods`, before, after), rowOf(`over ${REST_S} s idle`, after, rested)];
  },
};

async function makeAndDelete(bench: BenchLab): Promise<void> {
  const { client } = bench;
  const count = async (fieldSelector = '') =>
    (await client.list(Pod, { namespace: 'default', labelSelector: SELECTOR, fieldSelector })).items.length;
  await createDeployment(client, await loadImage(bench), PODS_AT_ONCE);
  await eventually(
    'all pods are running',
    async () => (await count('status.phase=Running')) === PODS_AT_ONCE,
    WAIT_MS,
    500,
  );
  await client.delete(Deployment, { namespace: 'default', name: 'bench' });
  await eventually('all pods are deleted', async () => (await count()) === 0, WAIT_MS, 500);
}

async function forgotten(client: KubeClient): Promise<void> {
  const isEmpty = async () =>
    (await client.list(Event, { namespace: 'default', limit: 1 })).items.length === 0;
  await eventually('all Events have expired', isEmpty, WAIT_MS, 500);
  await delay(2 * KEPT_S * 1000);
}

/** Returns the memory usage of each kubelab process in MB, keyed by process name and pid. */
async function heapsOf({ lab }: BenchLab, folder: string): Promise<Heaps> {
  const heaps = new Map<string, number>();
  for (const { pid, component, isOurs } of await labProcesses(lab))
    if (isOurs) heaps.set(`${component} ${pid}`, (await liveMemoryOf(pid, folder)).totalMb);
  return heaps;
}

function rowOf(when: string, before: Heaps, after: Heaps): Row {
  const grown = [...after].map(([name, megabytes]) => ({ name, by: megabytes - (before.get(name) ?? 0) }));
  const most = grown.toSorted((a, b) => b.by - a.by);
  return {
    what: `the process that grows most ${when}`,
    unit: 'MB',
    value: most[0]?.by ?? 0,
    atMost: NOISE_MB,
    samples: most.map(({ by }) => by),
    note: most
      .slice(0, 5)
      .map(({ name, by }) => `${name.split(' ')[0]} ${by.toFixed(1)}`)
      .join(', '),
  };
}
