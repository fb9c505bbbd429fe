/** Shapes that load the controllers. */
import {
  ConfigMap,
  CronJob,
  DaemonSet,
  Deployment,
  isPodReady,
  Job,
  Namespace,
  Node,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ResourceQuota,
  Service,
  StatefulSet,
} from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { byWorkers } from '../beside/trial.ts';
import type { Cluster } from './cluster.ts';
import { budgetOf, NAMESPACE, selectorOf, serviceOf, templateOf, workloadOf } from './objects.ts';
import { deploy } from './scheduling.ts';
import { MANY_PODS, type Shapes } from './shape.ts';

const PODS_PER_APP = 10;
const EVICTION_MS = 120_000;

const addNodesFor = (cluster: Cluster, size: number) => cluster.addNodesFor(size);
const jobOf = (app: string) => ({ template: templateOf(app, { restartPolicy: 'Never' }) });

/** Creates apps that each have a Deployment, a Service and a PodDisruptionBudget. */
function addApps(cluster: Cluster, prefix: string, count: number): Promise<void> {
  return cluster.addUpTo(`apps ${prefix}`, count, async (i) => {
    const app = `${prefix}-${i}`;
    await cluster.create(Service, app, serviceOf(app));
    await cluster.create(PodDisruptionBudget, app, budgetOf(app));
    await deploy(cluster, app, PODS_PER_APP);
  });
}

async function scaleWeb(cluster: Cluster, replicas: number): Promise<void> {
  await cluster.addNodesFor(replicas);
  await cluster.patch(Deployment, 'web', { spec: { replicas } });
  await cluster.untilPods('web', replicas);
}

function untilComplete(cluster: Cluster, count: number): Promise<unknown> {
  return cluster.until(
    Job,
    `${count} Jobs are complete`,
    (jobs) => jobs.filter(({ status }) => status?.completionTime).length === count,
  );
}

function addCronJobs(cluster: Cluster, prefix: string, count: number): Promise<void> {
  return cluster.createMany(CronJob, prefix, count, () => ({
    spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: jobOf(prefix) } },
  }));
}

async function addNamespaces(cluster: Cluster, prefix: string, count: number): Promise<void> {
  await cluster.createMany(Namespace, prefix, count);
  await cluster.createMany(ConfigMap, prefix, count, (i) => ({
    metadata: { namespace: `${prefix}-${i}` },
  }));
}

export const controllerShapes: Shapes = {
  apps: {
    size: 3000,
    has: 'pods in apps with a Service and a budget',
    per: 'pod',
    async grow(cluster, size) {
      await cluster.addNodesFor(size);
      await addApps(cluster, 'app', Math.ceil(size / PODS_PER_APP));
    },
    async work(cluster, { name, scaled, measure }) {
      const count = scaled(10);
      await measure(count * PODS_PER_APP, () => addApps(cluster, name, count));
      await byWorkers(count, async (i) => {
        for (const type of [Service, PodDisruptionBudget]) await cluster.delete(type, `${name}-${i}`);
        await cluster.deleteWorkload(Deployment, `${name}-${i}`);
      });
    },
  },
  'claim-deletion': {
    ...MANY_PODS,
    per: 'unused claim',
    async work(cluster, { name, scaled, measure }) {
      const spec = {
        storageClassName: '',
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
      };
      await cluster.createMany(PersistentVolumeClaim, name, scaled(30), () => ({ spec }));
      await measure(scaled(30), () => cluster.deleteMany(PersistentVolumeClaim, name, scaled(30)));
    },
  },
  quota: {
    ...MANY_PODS,
    has: 'pods under one quota',
    per: 'pod created and deleted',
    async work(cluster, { name, size, scaled, measure, undo }) {
      await cluster.create(ResourceQuota, 'quota', { spec: { hard: { pods: '1M', 'requests.cpu': '1M' } } });
      // A count such as 3000 is written as 3k.
      const counts = [`${size}`, `${size / 1000}k`];
      const untilCounted = () =>
        cluster.until(ResourceQuota, `${size} pods are counted`, ([quota]) =>
          counts.includes(String(quota?.status?.used?.['pods'])),
        );
      await untilCounted();
      await measure(scaled(100), async () => {
        for (let i = 0; i < scaled(100); i++) {
          await cluster.addPods(`${name}-${i}`, 1);
          await cluster.delete(Pod, `${name}-${i}-0`);
        }
        await untilCounted();
      });
      await undo(async () => {
        await cluster.delete(ResourceQuota, 'quota');
        await cluster.untilCount(ResourceQuota, 'quota', 0);
      });
    },
  },
  rollout: {
    size: 400,
    has: 'replicas behind a Service',
    per: 'replaced pod',
    async setUp(cluster) {
      await cluster.create(Service, 'web', serviceOf('web'));
      await deploy(cluster, 'web', 0);
    },
    grow: scaleWeb,
    work: (cluster, { name, size, measure }) =>
      measure(size, async () => {
        await cluster.patch(Deployment, 'web', {
          spec: { template: { metadata: { labels: { version: name } } } },
        });
        await cluster.untilPods(
          'web',
          size,
          (pod) => isPodReady(pod) && pod.metadata.labels?.['version'] === name,
        );
      }),
  },
  statefulset: {
    size: 400,
    has: 'ordered replicas',
    per: 'pod',
    grow: addNodesFor,
    async work(cluster, { name, size, measure, undo }) {
      await measure(size, async () => {
        await cluster.create(StatefulSet, name, workloadOf(name, size));
        await cluster.untilPods(name, size);
      });
      await undo(() => cluster.deleteWorkload(StatefulSet, name));
    },
  },
  daemonset: {
    size: 400,
    has: 'nodes',
    per: 'pod',
    grow: (cluster, size) => cluster.addNodes(size),
    async work(cluster, { name, size, measure, undo }) {
      await measure(size, async () => {
        await cluster.create(DaemonSet, name, {
          spec: { selector: selectorOf(name), template: templateOf(name) },
        });
        await cluster.untilPods(name, size);
      });
      await undo(() => cluster.deleteWorkload(DaemonSet, name));
    },
  },
  'indexed-job': {
    size: 400,
    has: 'completions',
    per: 'pod',
    grow: addNodesFor,
    async work(cluster, { name, size, measure, undo }) {
      const spec = { ...jobOf(name), completionMode: 'Indexed', completions: size, parallelism: 20 };
      await measure(size, async () => {
        await cluster.create(Job, name, { spec });
        await untilComplete(cluster, 1);
      });
      await undo(async () => {
        await cluster.deleteWorkload(Job, name);
        await untilComplete(cluster, 0);
      });
    },
  },
  jobs: {
    size: 400,
    has: 'Jobs',
    per: 'Job',
    grow: addNodesFor,
    async work(cluster, { name, size, measure, undo }) {
      await measure(size, async () => {
        await cluster.createMany(Job, name, size, () => ({ spec: jobOf(name) }));
        await untilComplete(cluster, size);
      });
      await undo(async () => {
        await cluster.deleteMany(Job, name, size);
        await cluster.untilPods(name, 0);
      });
    },
  },
  cronjobs: {
    size: 400,
    has: 'CronJobs',
    per: 'CronJob created and deleted',
    grow: (cluster, size) => addCronJobs(cluster, 'idle', size),
    work: (cluster, { name, scaled, measure }) =>
      measure(scaled(100), async () => {
        await addCronJobs(cluster, name, scaled(100));
        await cluster.deleteMany(CronJob, name, scaled(100));
      }),
  },
  namespaces: {
    size: 400,
    has: 'namespaces',
    per: 'namespace created and deleted',
    grow: (cluster, size) => addNamespaces(cluster, 'team', size),
    work: (cluster, { name, scaled, measure }) =>
      measure(scaled(20), async () => {
        await addNamespaces(cluster, name, scaled(20));
        await cluster.deleteMany(Namespace, name, scaled(20));
      }),
  },
  drain: {
    size: 400,
    has: 'replicas with a budget',
    per: 'evicted pod',
    async setUp(cluster) {
      await cluster.create(PodDisruptionBudget, 'web', budgetOf('web'));
      await deploy(cluster, 'web', 0);
    },
    grow: scaleWeb,
    async work(cluster, { size, measure }) {
      const pods = await cluster.untilPods('web', size);
      const node = pods[0]?.spec.nodeName ?? '';
      const names = pods.filter(({ spec }) => spec.nodeName === node).map(({ metadata }) => metadata.name);
      await measure(names.length, async () => {
        await cluster.patch(Node, node, { spec: { unschedulable: true } });
        for (const name of names) {
          const metadata = { name, namespace: NAMESPACE };
          const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata };
          const evict = () => cluster.client.createSubresource(Pod, metadata, 'eviction', eviction);
          await eventually(`${name} is evicted`, () => evict().then(() => true), EVICTION_MS);
        }
        await cluster.untilPods('web', size, (pod) => isPodReady(pod) && !names.includes(pod.metadata.name));
      });
      await cluster.patch(Node, node, { spec: { unschedulable: false } });
    },
  },
};
