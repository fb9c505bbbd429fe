import type { Plane } from './plane.ts';
import { TEMPLATE } from '../support/pod-template.ts';
import { cpuMs, PODS, SERVERS, settledCpuMs, type Trial } from './trial.ts';

/** Runs all controllers and no scheduler. To exclude their startup, they first create the pod of another Deployment. */
export const deployment: Trial = {
  figures: {
    deployment: { what: "time until a Deployment's last pod is created", unit: 's', atMost: 0.8 },
    'deployment-controllers': { what: 'controllers, per Deployment pod', unit: 'ms' },
    'deployment-servers': { what: 'API server and etcd, per Deployment pod', unit: 'ms' },
  },

  async run(plane, { pods }) {
    plane.add('controller-manager');
    const made = (count: number) => plane.wire.untilObjects(`${PODS}?watch=1`, count);
    await createDeployment(plane, 'first', 1);
    await made(1);
    const controllersMs = await settledCpuMs(plane, ['controller-manager']);
    const serversMs = await settledCpuMs(plane, SERVERS);
    const startMs = performance.now();
    await Promise.all([made(1 + pods), createDeployment(plane, 'bench', pods)]);
    return {
      deployment: (performance.now() - startMs) / 1000,
      'deployment-servers': ((await settledCpuMs(plane, SERVERS)) - serversMs) / pods,
      'deployment-controllers': ((await cpuMs(plane, ['controller-manager'])) - controllersMs) / pods,
    };
  },
};

function createDeployment({ wire }: Plane, name: string, replicas: number): Promise<unknown> {
  const labels = { app: name };
  return wire.send('POST', '/apis/apps/v1/namespaces/default/deployments', {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { ...TEMPLATE, metadata: { labels } } },
  });
}
