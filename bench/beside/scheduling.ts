import type { Plane } from './plane.ts';
import { byWorkers, cpuMs, createPod, megabytes, PODS, SERVERS, settledCpuMs, type Trial } from './trial.ts';

const ZONES = 3;

/**
 * Measures the cost of scheduling new pods. One pod is scheduled before the measurement begins, to exclude
 * the scheduler's startup.
 */
export const scheduling: Trial = {
  figures: {
    scheduler: { what: 'scheduler, per pod', unit: 'ms', atMost: 0.5 },
    'scheduler-memory': { what: "scheduler's memory", unit: 'MB', atMost: 1 },
    'scheduler-servers': { what: 'API server and etcd, per scheduled pod', unit: 'ms' },
  },

  async run(plane, { pods, nodes }) {
    await byWorkers(nodes, (i) => createNode(plane, i));
    plane.add('scheduler');
    const bound = (count: number) =>
      plane.wire.untilObjects(`${PODS}?watch=1&fieldSelector=spec.nodeName!%3D`, count);
    await createPod(plane, 'first');
    await bound(1);
    const schedulerMs = await settledCpuMs(plane, ['scheduler']);
    const serversMs = await cpuMs(plane, SERVERS);
    await Promise.all([byWorkers(pods, (i) => createPod(plane, `p-${i}`)), bound(1 + pods)]);
    return {
      'scheduler-servers': ((await settledCpuMs(plane, SERVERS)) - serversMs) / pods,
      scheduler: ((await settledCpuMs(plane, ['scheduler'])) - schedulerMs) / pods,
      'scheduler-memory': await megabytes(plane, ['scheduler']),
    };
  },
};

function createNode({ wire }: Plane, index: number): Promise<unknown> {
  const name = `node-${index}`;
  const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': `zone-${index % ZONES}` };
  const capacity = { cpu: '4', memory: '16Gi', pods: '110' };
  return wire.send('POST', '/api/v1/nodes', {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels },
    status: { capacity, allocatable: capacity, conditions: [{ type: 'Ready', status: 'True' }] },
  });
}
