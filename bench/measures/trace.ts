import { Deployment, Pod } from '@kubelab/api';
import { cpuNanoseconds } from '@kubelab/component-base/processes';
import { eventually } from '@kubelab/component-base/testing';
import type { BenchContext, Measure } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { createDeployment, SMALL_LAB, startLab } from '../support/bench-lab.ts';

const PODS = 25;
const WARM_UP_ROUNDS = 4;
const ROUNDS = 15;
const ROUND_MS = 120_000;
const DEPLOYMENT = { namespace: 'default', name: 'bench' };

/**
 * Measures the API server's tracing overhead, with a workload in which nearly every request is a write with a
 * trace header.
 */
export const trace: Measure = {
  name: 'trace',
  summary: `API server CPU with tracing ÷ without, while ${PODS} pods are created and deleted`,
  async run(context) {
    const traced = await startRounds(context, true);
    const plain = await startRounds(context, false);
    const samples: number[] = [];
    for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
      // Both labs run at the same time, so that variations in the machine's speed affect them equally.
      const [tracedNs, plainNs] = await Promise.all([traced(), plain()]);
      if (round >= 0) samples.push(tracedNs / plainNs);
    }
    return [
      {
        what: 'API server CPU per write, with tracing ÷ without',
        unit: '×',
        value: median(samples),
        atMost: 1.05,
        samples,
      },
    ];
  },
};

/**
 * Starts a lab, and returns a function that runs one round. A round scales a Deployment up and down, and
 * resolves with the API server's CPU time per write, in nanoseconds. Writes are counted by the increase of
 * the etcd revision.
 */
async function startRounds(context: BenchContext, isTraced: boolean): Promise<() => Promise<number>> {
  const { lab, client } = await startLab(context, 'hollow', [
    ...SMALL_LAB,
    '--timings=kubernetes',
    `--apiserver-arg=tracing=${isTraced}`,
  ]);
  const pid = (await lab.status()).members.find(({ kind }) => kind === 'apiserver')?.pid;
  if (pid === undefined) throw new Error('the lab has no API server');
  await createDeployment(client, 'bench:1', 0);
  const list = () => client.list(Pod, { namespace: DEPLOYMENT.namespace, limit: 1 });
  const revision = async () => Number((await list()).metadata.resourceVersion);
  const scale = (replicas: number) => client.patch(Deployment, DEPLOYMENT, { spec: { replicas } });
  const isReady = async () => (await client.get(Deployment, DEPLOYMENT)).status?.readyReplicas === PODS;
  return async () => {
    const [first, beforeNs] = [await revision(), await cpuNanoseconds(pid)];
    await scale(PODS);
    await eventually('the pods are ready', isReady, ROUND_MS, 100);
    await scale(0);
    await eventually('the pods are deleted', async () => (await list()).items.length === 0, ROUND_MS, 100);
    return ((await cpuNanoseconds(pid)) - beforeNs) / ((await revision()) - first);
  };
}
