import type { Measure } from '../core/measure.ts';
import { spread } from '../core/stats.ts';
import { createDeployment, loadImage, nodeReady, startLab } from '../support/bench-lab.ts';
import { bestDriver } from '../support/drivers.ts';
import { isServing, PodWatch, type WatchedPod } from '../support/pod-watch.ts';

const ROUNDS = 10;
const REPLICAS = 6;
const FIGURE_S = 10;

/**
 * Kills a node with `kubelab kill`, and measures the time until the original number of pods is Ready on the
 * other nodes.
 */
export const heal: Measure = {
  name: 'heal',
  summary: 'time from killing a node until all its pods are replaced and Ready',
  async run(context) {
    const bench = await startLab(context, bestDriver(context.drivers));
    const { lab, client } = bench;
    const image = await loadImage(bench);
    const pods = await PodWatch.start(context, client);
    await createDeployment(client, image, REPLICAS);
    await pods.until('all pods are Ready', allServing);

    const samples: number[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      const victim = busiestNode(pods.list());
      const lost = pods.list().filter(({ spec }) => spec.nodeName === victim).length;
      const startMs = performance.now();
      const killed = lab.ok(['kill', victim]);
      const healedMs = await pods.until(`the pods of ${victim} are replaced`, (list) =>
        allServing(list.filter(({ spec }) => spec.nodeName !== victim)),
      );
      samples.push((healedMs - startMs) / 1000);
      context.tell(`round ${round}: replaced ${lost} pods of ${victim} in ${samples.at(-1)?.toFixed(2)} s`);
      await killed;
      await lab.ok(['start', victim]);
      await nodeReady(client, victim);
      await pods.until(
        "the dead node's pods are deleted",
        (list) => list.length === REPLICAS && allServing(list),
      );
    }
    return spread(`${REPLICAS} pods on 3 nodes (${bench.driver})`, samples, FIGURE_S);
  },
};

function allServing(pods: readonly WatchedPod[]): boolean {
  return pods.filter(isServing).length === REPLICAS;
}

function busiestNode(pods: readonly WatchedPod[]): string {
  const nodes = pods.flatMap(({ spec }) => spec.nodeName ?? []);
  const [busiest] = [...Map.groupBy(nodes, (node) => node)].toSorted((a, b) => b[1].length - a[1].length);
  if (busiest === undefined) throw new Error('no pod is assigned to a node');
  return busiest[0];
}
