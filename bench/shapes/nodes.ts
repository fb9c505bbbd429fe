/**
 * Shapes that load kubelab's nodes. Upstream has no counterpart here, because the benchmarks run only its
 * control plane.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Deployment, EndpointSlice, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import { serviceOf } from './objects.ts';
import { deploy } from './scheduling.ts';
import type { Shapes } from './shape.ts';

/** Longer than the time for which kube-proxy gathers changes, so that each change is applied by itself. */
const CHANGE_EVERY_MS = 100;

const endpointsOf = (i: number) => [{ addresses: [`198.51.100.${1 + (i % 250)}`] }];

export const nodeShapes: Shapes = {
  'service-copies': {
    size: 150,
    has: 'hollow nodes',
    per: 'Service',
    lab: { driver: 'hollow', nodes: (size) => size },
    async work(cluster, { name, scaled, measure }) {
      await measure(scaled(150), () => cluster.createMany(Service, name, scaled(150), () => serviceOf(name)));
      await cluster.deleteMany(Service, name, scaled(150));
    },
  },
  'service-links': {
    size: 1000,
    has: 'Services',
    per: 'hollow pod',
    lab: { driver: 'hollow', nodes: () => 3 },
    grow: (cluster, size) => cluster.createMany(Service, 'idle', size, (i) => serviceOf(`idle-${i}`)),
    async work(cluster, { name, scaled, measure }) {
      await measure(scaled(100), () => deploy(cluster, name, scaled(100)));
      await cluster.deleteWorkload(Deployment, name);
    },
  },
  proxy: {
    size: 1500,
    has: 'Services',
    per: 'endpoint change',
    lab: { driver: 'netns', nodes: () => 1 },
    async grow(cluster, size) {
      await cluster.createMany(Service, 'web', size, () => ({ spec: { ports: [{ port: 80 }] } }));
      await cluster.createMany(EndpointSlice, 'web', size, (i) => ({
        metadata: { labels: { [SERVICE_NAME_LABEL]: `web-${i}` } },
        addressType: 'IPv4',
        ports: [{ port: 8080 }],
        endpoints: endpointsOf(i),
      }));
    },
    work: (cluster, { scaled, measure }) =>
      measure(scaled(50), async () => {
        for (let i = 0; i < scaled(50); i++) {
          await cluster.patch(EndpointSlice, 'web-0', { endpoints: endpointsOf(i) });
          await delay(CHANGE_EVERY_MS);
        }
      }),
  },
};
