import type { KubeList, KubeObject } from '@kubelab/api';
import { TEMPLATE } from '../support/pod-template.ts';
import type { Plane } from './plane.ts';
import { cpuMs, PODS, SERVERS, settledCpuMs, type Trial } from './trial.ts';

const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';

/**
 * Measures the cost of creating and deleting a Deployment. All controllers are running, but the scheduler is
 * not. A one-pod Deployment is created and garbage-collected first, so that the controllers' startup time is
 * not measured.
 */
export const deployment: Trial = {
  figures: {
    deployment: { what: "time until a Deployment's last pod is created", unit: 's', atMost: 0.8 },
    'deployment-controllers': { what: 'controllers, per Deployment pod', unit: 'ms' },
    'deployment-servers': { what: 'API server and etcd, per Deployment pod', unit: 'ms' },
    collection: { what: "time until a deleted Deployment's last pod is gone", unit: 's', atMost: 0.9 },
    'collection-controllers': { what: 'controllers, per garbage-collected pod', unit: 'ms' },
    'collection-servers': { what: 'API server and etcd, per garbage-collected pod', unit: 'ms' },
  },

  async run(plane, { pods }) {
    plane.add('controller-manager');
    await createPods(plane, 'first', 1);
    await collectPods(plane, 'first', 1);
    return {
      ...(await measure(plane, 'deployment', pods, () => createPods(plane, 'bench', pods))),
      ...(await measure(plane, 'collection', pods, () => collectPods(plane, 'bench', pods))),
    };
  },
};

async function measure(plane: Plane, row: string, pods: number, work: () => Promise<unknown>) {
  const controllersMs = await settledCpuMs(plane, ['controller-manager']);
  const serversMs = await settledCpuMs(plane, SERVERS);
  const startMs = performance.now();
  await work();
  return {
    [row]: (performance.now() - startMs) / 1000,
    [`${row}-servers`]: ((await settledCpuMs(plane, SERVERS)) - serversMs) / pods,
    [`${row}-controllers`]: ((await cpuMs(plane, ['controller-manager'])) - controllersMs) / pods,
  };
}

function createPods({ wire }: Plane, name: string, replicas: number): Promise<unknown> {
  const labels = { app: name };
  return Promise.all([
    wire.untilObjects(`${PODS}?watch=1`, replicas),
    wire.send('POST', DEPLOYMENTS, {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { replicas, selector: { matchLabels: labels }, template: { ...TEMPLATE, metadata: { labels } } },
    }),
  ]);
}

async function collectPods({ wire }: Plane, name: string, count: number): Promise<unknown> {
  const list = JSON.parse(
    String(Buffer.concat(await wire.send('GET', `${PODS}?limit=1`))),
  ) as KubeList<KubeObject>;
  return Promise.all([
    wire.untilObjects(`${PODS}?watch=1`, count, list.metadata.resourceVersion),
    wire.send('DELETE', `${DEPLOYMENTS}/${name}`),
  ]);
}
