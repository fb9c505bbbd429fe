/** Shapes that load the scheduler. */
import { setTimeout as delay } from 'node:timers/promises';
import {
  Deployment,
  getCondition,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PriorityClass,
  StatefulSet,
  StorageClass,
} from '@kubelab/api';
import { byWorkers } from '../beside/trial.ts';
import { type Cluster, NEVER_STARTED } from './cluster.ts';
import { HOSTNAME, NAMESPACE, type PodSettings, selectorOf, templateOf, workloadOf } from './objects.ts';
import type { Shape, Shapes } from './shape.ts';

const CPUS_PER_NODE = 4;
const FEW_NODES = 5;

const termOf = (app: string) => ({ topologyKey: HOSTNAME, labelSelector: selectorOf(app) });
const onePerNode = (app: string): PodSettings => ({
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [termOf(app)] } },
});

function preemption(settingsOf: (app: string) => PodSettings): Shape {
  const low = (i: number) => ({ cpu: '1', nodeName: `node-${Math.floor(i / CPUS_PER_NODE)}` });
  return {
    size: 320,
    has: 'full nodes',
    sharedCluster: 'full nodes',
    per: 'preemptor',
    setUp: (cluster) => cluster.create(PriorityClass, 'high', { value: 1000 }),
    async grow(cluster, size) {
      await cluster.addNodes(size);
      await cluster.addPods('low', size * CPUS_PER_NODE, low);
    },
    async work(cluster, { name, size, scaled, measure }) {
      const count = Math.min(scaled(10), size);
      const settings = { cpu: '1', priorityClassName: 'high', ...settingsOf(name) };
      await measure(count, () => deploy(cluster, name, count, settings));
      await cluster.deleteWorkload(Deployment, name);
      const left = await cluster.until(Pod, 'the victims are gone', (pods) =>
        pods.every(({ metadata }) => !metadata.deletionTimestamp),
      );
      const names = new Set(left.map(({ metadata }) => metadata.name));
      await byWorkers(
        size * CPUS_PER_NODE,
        async (i) => names.has(`low-${i}`) || cluster.create(Pod, `low-${i}`, templateOf('low', low(i))),
      );
      await cluster.untilPods('low', size * CPUS_PER_NODE);
    },
  };
}

function placement(settingsOf: (app: string) => PodSettings): Shape {
  return {
    size: 1000,
    has: 'nodes with pods',
    per: 'pod',
    async grow(cluster, size) {
      await cluster.addNodes(size);
      await cluster.createMany(Pod, NEVER_STARTED, size * 2, (i) =>
        templateOf(NEVER_STARTED, { nodeName: `node-${Math.floor(i / 2)}`, ...settingsOf(NEVER_STARTED) }),
      );
    },
    async work(cluster, { name, scaled, measure, undo }) {
      await measure(scaled(50), () => deploy(cluster, name, scaled(50), settingsOf(name)));
      await undo(() => cluster.deleteWorkload(Deployment, name));
    },
  };
}

export async function deploy(
  cluster: Cluster,
  name: string,
  replicas: number,
  settings?: PodSettings,
): Promise<void> {
  await cluster.create(Deployment, name, workloadOf(name, replicas, settings));
  await cluster.untilPods(name, replicas);
}

async function addEmptyDeployment(cluster: Cluster, settings: PodSettings): Promise<void> {
  await cluster.addNodes(FEW_NODES);
  await deploy(cluster, 'pending', 0, settings);
}

async function scalePending(cluster: Cluster, replicas: number): Promise<void> {
  await cluster.patch(Deployment, 'pending', { spec: { replicas } });
  await cluster.untilPods(
    'pending',
    replicas,
    ({ status }) => getCondition(status?.conditions, 'PodScheduled') !== undefined,
  );
}

const STORAGE = { storageClassName: 'local', accessModes: ['ReadWriteOnce'] };

function addVolumes(cluster: Cluster, prefix: string, count: number, nodeCount: number): Promise<void> {
  return cluster.createMany(PersistentVolume, prefix, count, (i) => {
    const onNode = { key: HOSTNAME, operator: 'In', values: [`node-${i % nodeCount}`] };
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } };
    return {
      spec: { ...STORAGE, capacity: { storage: '1Gi' }, local: { path: `/data/${i}` }, nodeAffinity },
    };
  });
}

const nodesForVolumes = (count: number) => Math.ceil(count / 10);

export const schedulingShapes: Shapes = {
  preemption: preemption(() => ({})),
  'preemption-affinity': preemption(onePerNode),
  'anti-affinity': placement((app) => ({
    affinity: {
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: termOf(app) }],
      },
    },
  })),
  spread: placement((app) => ({
    topologySpreadConstraints: [{ ...termOf(app), maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }],
  })),
  'pending-replicas': {
    size: 200,
    has: 'pods that anti-affinity keeps pending',
    per: 'unrelated pod',
    setUp: (cluster) => addEmptyDeployment(cluster, onePerNode('pending')),
    grow: (cluster, size) => scalePending(cluster, FEW_NODES + size),
    async work(cluster, { name, scaled, measure }) {
      const count = scaled(20);
      await measure(count, async () => {
        for (let i = 0; i < count; i++)
          await Promise.all([cluster.create(Pod, `${name}-${i}`, templateOf(name)), delay(500)]);
        await cluster.untilPods(name, count);
      });
      await cluster.deleteMany(Pod, name, count);
    },
  },
  unschedulable: {
    size: 200,
    has: 'pods that fit nowhere',
    per: 'unrelated pod',
    setUp: (cluster) => addEmptyDeployment(cluster, { cpu: '100' }),
    grow: scalePending,
    work: (cluster, { name, scaled, measure }) =>
      measure(scaled(100), async () => {
        await cluster.addPods(name, scaled(100));
        await cluster.deleteMany(Pod, name, scaled(100));
      }),
  },
  claims: {
    size: 1000,
    has: 'local volumes',
    per: 'StatefulSet pod',
    setUp: (cluster) =>
      cluster.create(StorageClass, 'local', {
        provisioner: 'kubernetes.io/no-provisioner',
        volumeBindingMode: 'WaitForFirstConsumer',
      }),
    async grow(cluster, size) {
      await cluster.addNodes(nodesForVolumes(size));
      await addVolumes(cluster, 'volume', size, nodesForVolumes(size));
    },
    async work(cluster, { name, size, scaled, measure }) {
      const count = scaled(20);
      await addVolumes(cluster, name, count, nodesForVolumes(size));
      await cluster.until(
        PersistentVolume,
        'all volumes are available',
        (all) => all.length === size + count && all.every(({ status }) => status?.phase === 'Available'),
      );
      const claim = {
        metadata: { name: 'data' },
        spec: { ...STORAGE, resources: { requests: { storage: '1Gi' } } },
      };
      const spec = {
        ...workloadOf(name, count).spec,
        podManagementPolicy: 'Parallel',
        volumeClaimTemplates: [claim],
      };
      await measure(count, async () => {
        await cluster.create(StatefulSet, name, { spec });
        await cluster.untilPods(name, count);
      });
      await cluster.deleteWorkload(StatefulSet, name);
      await cluster.client.deleteCollection(PersistentVolumeClaim, { namespace: NAMESPACE });
      const { items } = await cluster.client.list(PersistentVolume);
      for (const { metadata, spec } of items)
        if (spec?.claimRef) await cluster.delete(PersistentVolume, metadata.name);
      await cluster.untilCount(PersistentVolume, '', size);
    },
  },
};
