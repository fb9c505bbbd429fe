import type { Scenarios, Stage } from '../stage.ts';
import { claim, job, named, newImage, pod, podSpec, workload } from './objects.ts';

const HOST = 'kubernetes.io/hostname';
const ZONE = 'topology.kubernetes.io/zone';
const on = (node: number) => ({ nodeSelector: { [HOST]: `node-${node}` } });
const term = (app: string, topologyKey = HOST) => ({ labelSelector: { matchLabels: { app } }, topologyKey });
const required = (terms: object) => ({ requiredDuringSchedulingIgnoredDuringExecution: terms });
const running = (s: Stage, count: number) =>
  s.until('pods?fieldSelector=status.phase=Running', 'count', count);
const waits = (s: Stage, name: string) =>
  s.until(`pods/${name}`, 'status.conditions.PodScheduled.reason', 'Unschedulable');
const taint = (s: Stage, node: number, ...taints: readonly object[]) =>
  s.patch(`nodes/node-${node}`, { spec: { taints } }, 'merge');

/** Builds a workload with `fields` added to its pod spec. */
function placed(name: string, spec: object, fields: object) {
  const template = { metadata: { labels: { app: name } }, spec: { ...podSpec(), ...fields } };
  return workload(name, { ...spec, template });
}

/** Labels nodes 1 and 2 as zone `a`, and node 3 as zone `b`. */
async function zones(s: Stage): Promise<void> {
  for (const [i, zone] of ['a', 'a', 'b'].entries())
    await s.patch(`nodes/node-${i + 1}`, { metadata: { labels: { [ZONE]: zone } } });
}

/**
 * Scenarios in which each pod has exactly one node that it should run on. Every scenario leaves all nodes
 * schedulable.
 */
export const severalNodes: Scenarios = {
  async 'daemons-on-nodes'(s) {
    await s.create(
      'daemonsets',
      workload('web', { updateStrategy: { rollingUpdate: { maxUnavailable: '50%' } } }),
    );
    await s.until('daemonsets/web', 'status.numberAvailable', 3);
    await s.see('daemonsets', 'pods');
    await taint(s, 1, { key: 'busy', effect: 'NoSchedule' });
    await taint(s, 2, { key: 'busy', effect: 'NoExecute' });
    await s.until('pods', 'count', 2);
    await s.patch('daemonsets/web', newImage('web:2'));
    await s.until('pods?fieldSelector=spec.nodeName=node-3', 'items.0.spec.containers.0.image', 'web:2');
    await s.until('pods', 'count', 1);
    await s.see('daemonsets', 'pods');
    for (const node of [1, 2]) await taint(s, node);
    await s.until('daemonsets/web', 'status.updatedNumberScheduled', 3);
    await s.see('daemonsets', 'controllerrevisions');
  },

  async spreading(s) {
    await zones(s);
    const spread = (app: string, key: string, more: object = {}) => ({
      topologySpreadConstraints: [
        { ...term(app, key), maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', ...more },
      ],
    });
    const apart = {
      affinity: {
        nodeAffinity: required({
          nodeSelectorTerms: [
            { matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: ['node-1'] }] },
          ],
        }),
      },
    };
    await s.create(
      'deployments',
      placed('hosts', { replicas: 3 }, spread('hosts', HOST, { matchLabelKeys: ['pod-template-hash'] })),
    );
    await s.create(
      'replicasets',
      placed('zones', { replicas: 3 }, { ...spread('zones', ZONE, { minDomains: 3 }), ...apart }),
    );
    await s.create('pods', pod('keyless', spread('keyless', 'example.com/rack')));
    await running(s, 5);
    await s.see('pods');
  },

  async affinity(s) {
    await zones(s);
    await s.create('pods', pod('follower', { affinity: { podAffinity: required([term('leader')]) } }));
    await waits(s, 'follower');
    await s.create(
      'pods',
      pod('leader', { ...on(2), affinity: { podAntiAffinity: required([term('rival', ZONE)]) } }),
    );
    await running(s, 2);
    await s.create('pods', pod('rival'));
    const preferred = (each: object) => ({
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, ...each }],
    });
    const preference = { matchExpressions: [{ key: HOST, operator: 'In', values: ['node-2'] }] };
    await s.create('pods', pod('wishing', { affinity: { nodeAffinity: preferred({ preference }) } }));
    await s.create(
      'pods',
      pod('near', { affinity: { podAffinity: preferred({ podAffinityTerm: term('leader') }) } }),
    );
    await s.create(
      'replicasets',
      placed('apart', { replicas: 4 }, { affinity: { podAntiAffinity: required([term('apart')]) } }),
    );
    await running(s, 8);
    await s.see('pods');
  },

  async taints(s) {
    const tolerating = (more: object) => ({
      ...on(1),
      tolerations: [{ key: 'gpu', operator: 'Exists', ...more }],
    });
    await s.create('pods', pod('plain', on(1)));
    await s.create('pods', pod('brief', tolerating({ effect: 'NoExecute', tolerationSeconds: 3 })));
    await s.create('pods', pod('lasting', tolerating({})));
    await s.create('pods', {
      ...pod('kept', on(1)),
      metadata: { name: 'kept', finalizers: ['example.com/keep'] },
    });
    await running(s, 4);
    await s.kubectl('taint nodes node-1 gpu=yes:NoExecute');
    await s.kubectl('taint nodes node-2 slow:PreferNoSchedule');
    await s.kubectl('get nodes -o jsonpath={.items[*].spec.taints}');
    await s.until('pods', 'count', 2);
    await s.create('pods', pod('refused', on(1)));
    await s.create('pods', pod('elsewhere'));
    await waits(s, 'refused');
    await s.see('pods');
    await taint(
      s,
      3,
      { key: 'a', effect: 'Never' },
      { key: 'b', effect: 'NoSchedule' },
      { key: 'b', effect: 'NoSchedule' },
    );
    for (const node of [1, 2]) await taint(s, node);
    await s.until('pods/refused', 'status.phase', 'Running');
    await s.patch('pods/kept', { metadata: { finalizers: null } }, 'merge');
  },

  async drain(s) {
    for (const node of [2, 3]) await s.kubectl(`cordon node-${node}`);
    await s.create('deployments', workload('web', { replicas: 2 }));
    await s.create('daemonsets', workload('daemon'));
    await s.create('jobs', job('work', {}, { seconds: 3600 }));
    await running(s, 6);
    await s.kubectl('get nodes');
    await s.create('poddisruptionbudgets', {
      ...named('web'),
      // Allow two disruptions. With fewer, kubectl might have to retry an eviction, depending on timing.
      spec: { maxUnavailable: 2, selector: { matchLabels: { app: 'web' } } },
    });
    await s.until('poddisruptionbudgets/web', 'status.disruptionsAllowed', 2);
    await s.kubectl('uncordon node-2');
    await s.kubectl('drain node-1 --ignore-daemonsets --pod-selector=app=web');
    await s.kubectl('drain node-1 --ignore-daemonsets --pod-selector=job-name=work');
    await s.until('pods?fieldSelector=status.phase=Running,spec.nodeName=node-2', 'count', 4);
    await s.see('pods', 'jobs', 'poddisruptionbudgets');
    await s.kubectl('get nodes -o jsonpath={.items[*].spec.taints}');
    await s.kubectl('uncordon node-1 node-3');
  },

  async 'preemption-among-nodes'(s) {
    const asks = (count: number) => ({ resources: { limits: { 'example.com/seats': String(count) } } });
    for (const [name, value] of Object.entries({ low: 1, middle: 2, high: 3 }))
      await s.create('priorityclasses', { ...named(name), value });
    for (const node of [1, 2, 3]) {
      await s.patch(`nodes/node-${node}/status`, { status: { capacity: { 'example.com/seats': '2' } } });
      await s.until(`nodes/node-${node}`, 'status.allocatable.example.com/seats', 2);
    }
    await s.create('pods', pod('guarded', { ...on(1), priorityClassName: 'low' }, asks(2)));
    await s.create('pods', pod('middle', { ...on(2), priorityClassName: 'middle' }, asks(2)));
    await s.create('pods', pod('cheap', { ...on(3), priorityClassName: 'low' }, asks(1)));
    await s.create('pods', pod('spared', { ...on(3), priorityClassName: 'middle' }, asks(1)));
    await running(s, 4);
    await s.create('poddisruptionbudgets', {
      ...named('guarded'),
      spec: { minAvailable: 1, selector: { matchLabels: { app: 'guarded' } } },
    });
    await s.until('poddisruptionbudgets/guarded', 'status.currentHealthy', 1);
    for (const [name, seats] of Object.entries({ first: 1, second: 2, third: 2 })) {
      await s.create('pods', pod(name, { priorityClassName: 'high' }, asks(seats)));
      await s.until(`pods/${name}`, 'status.phase', 'Running');
      await s.kubectl('get pods -o custom-columns=NAME:.metadata.name,NODE:.spec.nodeName');
    }
  },

  async 'volume-of-a-node'(s) {
    await s.create('storageclasses', {
      ...named('local'),
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    const nodeAffinity = {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: HOST, operator: 'In', values: ['node-2'] }] }],
      },
    };
    const common = { accessModes: ['ReadWriteOncePod'], storageClassName: 'local' };
    await s.create('persistentvolumes', {
      ...named('disk'),
      spec: { ...common, capacity: { storage: '1Gi' }, local: { path: '/mnt' }, nodeAffinity },
    });
    await s.until('persistentvolumes/disk', 'status.phase', 'Available');
    const uses = (claimName: string) => ({
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
    });
    for (const name of ['data', 'more']) await s.create('persistentvolumeclaims', claim(name, common));
    await s.create('pods', pod('user', uses('data')));
    await running(s, 1);
    await s.create('pods', pod('second', uses('data')));
    await s.create('pods', pod('late', uses('more')));
    await s.see('pods', 'persistentvolumeclaims', 'persistentvolumes');
  },

  async 'endpoints-in-zones'(s) {
    await zones(s);
    await s.create('pods', pod('web', on(3)));
    await running(s, 1);
    const spec = { selector: { app: 'web' }, ports: [{ port: 80 }], trafficDistribution: 'PreferSameZone' };
    await s.create('services', { ...named('web'), spec });
    await s.until('endpointslices', 'items.0.endpoints.0.zone', 'b');
    await s.see('endpointslices');
  },

  async 'node-without-kubelet'(s) {
    await s.create('nodes', named('ghost'));
    await s.create('pods', pod('stranded', { nodeName: 'ghost', tolerations: [{ operator: 'Exists' }] }));
    await s.until('nodes/ghost', 'status.conditions.Ready.status', 'Unknown');
    await s.until('nodes/ghost', 'spec.taints.1.effect', 'NoExecute');
    await s.see('nodes/ghost', 'pods');
    await s.kubectl('get node ghost -o wide');
    await s.delete('pods/stranded');
    await s.kubectl('taint nodes ghost node.kubernetes.io/out-of-service=nodeshutdown:NoExecute');
    await s.until('pods', 'count', 0);
    await s.delete('nodes/ghost');
  },
};
