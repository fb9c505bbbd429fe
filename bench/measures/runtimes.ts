import { isNodeReady, isStatus, type NewObject, Node, Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { BenchContext, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { loadImage, SMALL_LAB, startLab } from '../support/bench-lab.ts';
import type { DriverName } from '../support/drivers.ts';
import { PodWatch, type WatchedPod } from '../support/pod-watch.ts';

const ROUNDS = 5;
const BURST = 100;
/** If no pod starts for this long, the benchmark stops waiting and reports how many are running. */
const STALL_MS = 120_000;
const CREATE_TRIES = 5;
const REMOVAL_MS = 60_000;
export const NODE = 'node-1';
const RUNTIMES = ['docker', 'containerd'] as const;

/**
 * Measures pod startup on one node with each container runtime. It starts pods one at a time, and then 100
 * pods at once. The node must stay Ready while those 100 pods start.
 */
export async function compareRuntimes(context: BenchContext, driver: DriverName): Promise<Row[]> {
  const rows: Row[] = [];
  for (const runtime of RUNTIMES) {
    const bench = await startLab(context, driver, ['--runtime', runtime, ...SMALL_LAB]);
    const { client, lab } = bench;
    const image = await loadImage(bench);
    const pods = await PodWatch.start(context, client);
    const samples: number[] = [];
    for (let round = 0; round <= ROUNDS; round++) {
      const { tookMs } = await startPods(client, pods, [`single-${round}`], image);
      // The first pod is not counted, because its startup includes one-time setup.
      if (round > 0) samples.push(tookMs);
    }
    await removeAll(client, pods);
    const names = Array.from({ length: context.pods ?? BURST }, (_, index) => `burst-${index}`);
    const watched = watchReady(client);
    const { tookMs: burstMs, running } = await startPods(client, pods, names, image);
    const lost = await watched.end();
    context.tell(
      `${runtime}: ${running} pods started in ${(burstMs / 1000).toFixed(1)} s; the node was not Ready ${lost} times`,
    );
    rows.push(
      {
        what: `created → Running, median of ${ROUNDS} (${runtime})`,
        unit: 'ms',
        value: median(samples),
        samples,
      },
      {
        what: `${names.length} pods at once on one node (${runtime})`,
        unit: 's',
        value: burstMs / 1000,
        note: `${running} running; ${lost === 0 ? 'the node stayed Ready' : `the node was not Ready ${lost} times`}`,
      },
    );
    await lab.remove();
  }
  return rows;
}

/**
 * Creates the pods and waits until all of them are running, or until no more start. Returns the elapsed time
 * and the number of running pods.
 */
export async function startPods(
  client: KubeClient,
  pods: PodWatch,
  names: readonly string[],
  image: string,
): Promise<{ readonly tookMs: number; readonly running: number }> {
  const startMs = performance.now();
  const runs = ({ metadata, status }: WatchedPod) =>
    names.includes(metadata.name) && status?.phase === 'Running';
  const count = () => pods.list().filter(runs).length;
  const followed = (async () => {
    let lastMs = startMs;
    for (let running = 0; running < names.length; running = count()) {
      const seen = running;
      const next = pods.until('another pod is running', (list) => list.filter(runs).length > seen, STALL_MS);
      const atMs = await next.catch(() => undefined);
      if (atMs === undefined) break;
      lastMs = atMs;
    }
    return lastMs;
  })();
  await Promise.all(names.map((name) => createPod(client, name, image)));
  return { tookMs: (await followed) - startMs, running: count() };
}

export function podOnNode(name: string, image: string): NewObject<Pod> {
  return {
    metadata: { name, namespace: 'default', labels: { app: 'bench' } },
    spec: {
      nodeSelector: { 'kubernetes.io/hostname': NODE },
      terminationGracePeriodSeconds: 0,
      containers: [{ name: 'web', image }],
    },
  };
}

/**
 * Creates a pod, and retries on errors because connections can break under load. Stops retrying if the pod
 * already exists.
 */
async function createPod(client: KubeClient, name: string, image: string): Promise<void> {
  for (let triesLeft = CREATE_TRIES; ; triesLeft--) {
    try {
      await client.create(Pod, podOnNode(name, image));
      return;
    } catch (error) {
      if (isStatus(error, 'AlreadyExists')) return;
      if (isStatus(error) || triesLeft === 0) throw error;
    }
  }
}

async function removeAll(client: KubeClient, pods: PodWatch): Promise<void> {
  await Promise.all(
    pods
      .list()
      .map(({ metadata: { name } }) =>
        client.delete(Pod, { name, namespace: 'default' }, { gracePeriodSeconds: 0 }),
      ),
  );
  await pods.until('all pods are deleted', (list) => list.length === 0, REMOVAL_MS);
}

/** Counts how often the node becomes not Ready. */
function watchReady(client: KubeClient): { end(): Promise<number> } {
  const stop = new AbortController();
  let lost = 0;
  const watching = (async () => {
    for await (const event of client.watch(Node, { signal: stop.signal })) {
      if (event.type !== 'ADDED' && event.type !== 'MODIFIED') continue;
      if (!isNodeReady(event.object)) lost++;
    }
  })().catch(() => undefined);
  return {
    async end() {
      stop.abort();
      await watching;
      return lost;
    },
  };
}
