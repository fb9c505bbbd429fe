import { Deployment, Service } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { cpuSeconds, descendants, pssMegabytes } from '@kubelab/component-base/processes';
import { askSupervisor, LabFolder } from '@kubelab/lab';
import type { TestLab } from '../../tests/support/lab.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { HOSTNAME } from '../shapes/objects.ts';
import { inBatches } from '../support/batches.ts';
import { createDeployment, startLab } from '../support/bench-lab.ts';
import { isServing, PodWatch, type WatchedPod } from '../support/pod-watch.ts';
import { totalOf } from '../support/usage.ts';

const PODS = 10_000;
const PODS_PER_NODE = 10;
const PODS_PER_APP = 10;
const APPS_PER_ANTI_AFFINITY = 10;
const READY_S = 30;
const MEMORY_MB = 2000;
const PODS_PER_SECOND = 150;
const HEAL_S = 30;
const WAIT_MS = 600_000;

export const thousand: Measure = {
  name: 'thousand',
  summary: '1,000 hollow nodes: startup, memory, 10,000 pods, losing 10% of nodes (scale with --pods)',
  run: (context) => largeLab(context, (client, podCount) => createDeployment(client, 'any', podCount)),
};

export const apps: Measure = {
  name: 'apps',
  summary: 'like thousand, but with 1,000 Deployments and Services, and some anti-affinity',
  run: (context) => largeLab(context, createApps),
};

/** Creates a Deployment and a Service for every ten pods. Some of the Deployments have anti-affinity. */
async function createApps(client: KubeClient, podCount: number): Promise<void> {
  await inBatches(Math.ceil(podCount / PODS_PER_APP), async (i) => {
    const metadata = { name: `app-${i}`, namespace: 'default' };
    const labels = { app: 'bench', instance: metadata.name };
    const term = { topologyKey: HOSTNAME, labelSelector: { matchLabels: labels } };
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
    const spec = {
      terminationGracePeriodSeconds: 1,
      containers: [{ name: 'web', image: 'any' }],
      ...(i % APPS_PER_ANTI_AFFINITY === 0 && { affinity }),
    };
    await client.create(Service, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ port: 80 }] },
    });
    await client.create(Deployment, {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        replicas: Math.min(PODS_PER_APP, podCount - i * PODS_PER_APP),
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
      },
    });
  });
}

/** Starts a hollow lab with one node per ten pods, creates the pods, and kills a tenth of the nodes. */
async function largeLab(
  context: BenchContext,
  create: (client: KubeClient, podCount: number) => Promise<void>,
): Promise<Row[]> {
  const podCount = context.pods ?? PODS;
  const nodeCount = Math.max(2, Math.ceil(podCount / PODS_PER_NODE));
  const { lab, client, readySeconds } = await startLab(context, 'hollow', [`--nodes=${nodeCount}`]);
  context.tell(`${nodeCount} nodes are ready after ${readySeconds.toFixed(1)} s`);
  const empty = await usage(lab);
  const pods = await PodWatch.start(context, client);

  const createdMs = performance.now();
  await create(client, podCount);
  const runningMs = await pods.untilCount('all pods are running', isServing, podCount, WAIT_MS);
  const full = await usage(lab);
  const perSecond = podCount / ((runningMs - createdMs) / 1000);
  context.tell(`${podCount} pods are running; ${perSecond.toFixed(0)} started per second`);

  const killed = Math.ceil(nodeCount / 10);
  const survives = (pod: WatchedPod) =>
    isServing(pod) && Number(pod.spec.nodeName?.slice('node-'.length)) > killed;
  const killedMs = performance.now();
  await lab.ok(['kill', `node-1..${killed}`]);
  const healedMs = await pods.untilCount(
    'all pods are running on the surviving nodes',
    survives,
    podCount,
    WAIT_MS,
  );

  const cpuMs = (1000 * (full.cpu - empty.cpu)) / podCount;
  return [
    {
      what: `${nodeCount} nodes ready`,
      unit: 's',
      value: readySeconds,
      atMost: READY_S,
      note: `${empty.cpu.toFixed(1)} s of component CPU`,
    },
    { what: 'all processes without pods, PSS', unit: 'MB', value: empty.megabytes, atMost: MEMORY_MB },
    {
      what: `${podCount} pods from creation to Running`,
      unit: 's',
      value: podCount / perSecond,
      atMost: Number((podCount / PODS_PER_SECOND).toFixed(1)),
      note: `${perSecond.toFixed(0)} per second, ${cpuMs.toFixed(1)} ms of CPU each`,
    },
    { what: 'all processes with the pods, PSS', unit: 'MB', value: full.megabytes },
    {
      what: `time to reschedule the pods of ${killed} killed nodes`,
      unit: 's',
      value: (healedMs - killedMs) / 1000,
      atMost: HEAL_S,
    },
  ];
}

/** Returns the total memory (PSS) and CPU time of the supervisor and all components. */
async function usage(lab: TestLab): Promise<{ readonly megabytes: number; readonly cpu: number }> {
  const reply = await askSupervisor(new LabFolder(lab.name, lab.home).socket, { op: 'status' });
  if (reply?.ok !== true) throw new Error("the lab's supervisor is not responding");
  const pids = (await descendants([reply.pid])).map(({ pid }) => pid);
  return { megabytes: await totalOf(pids, pssMegabytes), cpu: await totalOf(pids, cpuSeconds) };
}
