import type { Scenarios, Stage } from '../stage.ts';
import { claim, named, newImage, pod, quota, workload } from './objects.ts';

async function ready(s: Stage, target: string, count: number): Promise<void> {
  await s.until(
    target,
    target.startsWith('daemonsets') ? 'status.numberAvailable' : 'status.availableReplicas',
    count,
  );
  await s.until('pods?fieldSelector=status.phase=Running', 'count', count);
  await s.until('pods', 'count', count);
}

/**
 * Returns a scenario that takes a workload through creation, scaling, a rollout, eviction, orphaning,
 * adoption and deletion.
 */
function life(resource: string, owned: readonly string[], spec: object = {}) {
  return async (s: Stage) => {
    const target = `${resource}/web`;
    const all = [resource, ...owned, 'pods'];
    const scales = resource !== 'daemonsets';
    const count = scales ? 2 : 1;
    await s.create(resource, workload('web', spec));
    await ready(s, target, 1);
    await s.see(...all);
    if (scales) await s.patch(`${target}/scale`, { spec: { replicas: count } }, 'merge');
    await ready(s, target, count);
    await s.patch(target, { spec: { selector: { matchLabels: { app: 'other' } } } });
    await s.patch(target, newImage('web:2'));
    // Wait for the pods to get the new image. Skip this for a ReplicaSet, which does not update its existing
    // pods.
    for (let i = 0; i < count && owned.length > 0; i++)
      await s.until('pods', `items.${i}.spec.containers.0.image`, 'web:2');
    await ready(s, target, count);
    await s.see(...all);
    await s.kubectl(`get ${resource} -o wide`);
    if (owned.length > 0) await s.kubectl(`rollout history ${target}`);
    await s.evict();
    await ready(s, target, count);
    await s.delete(target, 'Orphan');
    await s.until(target, 'code', 404);
    await s.see(...all);
    await s.create(
      resource,
      workload('web', { ...spec, ...(scales ? { replicas: count } : {}) }, { image: 'web:2' }),
    );
    await ready(s, target, count);
    await s.see(...all);
    await s.delete(target, 'Foreground');
    await s.until(target, 'code', 404);
    await s.see(...all);
  };
}

/** Returns a scenario in which a quota blocks a workload's pod until the quota is raised. */
function underQuota(resource: string, spec: object = {}) {
  return async (s: Stage) => {
    await s.create('resourcequotas', quota({ pods: '1' }));
    await s.until('resourcequotas/quota', 'status.used.pods', 0);
    await s.create(resource, workload('web', { replicas: 2, ...spec }));
    await ready(s, `${resource}/web`, 1);
    await s.see(resource, 'resourcequotas');
    await s.patch('resourcequotas/quota', { spec: { hard: { pods: '2' } } });
    await ready(s, `${resource}/web`, 2);
    await s.see(resource, 'resourcequotas');
  };
}

const STATEFUL = { serviceName: 'web' };

export const workloads: Scenarios = {
  deployment: life('deployments', ['replicasets']),
  'replica-set': life('replicasets', []),
  'stateful-set': life('statefulsets', ['controllerrevisions'], STATEFUL),
  'daemon-set': life('daemonsets', ['controllerrevisions']),
  'deployment-under-quota': underQuota('deployments'),
  'stateful-set-under-quota': underQuota('statefulsets', STATEFUL),

  async 'replication-controller'(s) {
    await s.create('replicationcontrollers', workload('web', { replicas: 2, selector: { app: 'web' } }));
    await ready(s, 'replicationcontrollers/web', 2);
    await s.get('replicationcontrollers/web/scale');
    await s.patch('replicationcontrollers/web', { spec: { replicas: 1 } });
    await ready(s, 'replicationcontrollers/web', 1);
    await s.see('replicationcontrollers', 'pods');
    await s.delete('replicationcontrollers/web');
    await s.until('replicationcontrollers', 'count', 0);
    await s.see('pods');
  },

  async 'deployment-that-fails'(s) {
    await s.create('deployments', workload('web'));
    await ready(s, 'deployments/web', 1);
    await s.patch('deployments/web', {
      spec: { progressDeadlineSeconds: 5, template: { spec: { nodeSelector: { disk: 'none' } } } },
    });
    await s.until('deployments/web', 'status.conditions.Progressing.reason', 'ProgressDeadlineExceeded');
    await s.see('deployments', 'replicasets', 'pods');
    await s.kubectl('rollout undo deployment/web');
    await s.until('deployments/web', 'status.conditions.Progressing.reason', 'NewReplicaSetAvailable');
    await s.kubectl('rollout pause deployment/web');
    await s.patch('deployments/web', newImage('web:2'));
    await s.until('deployments/web', 'status.conditions.Progressing.reason', 'DeploymentPaused');
    await s.see('deployments', 'replicasets');
  },

  async 'stateful-set-with-claims'(s) {
    await s.create(
      'statefulsets',
      workload('web', {
        ...STATEFUL,
        replicas: 2,
        ordinals: { start: 3 },
        updateStrategy: { rollingUpdate: { partition: 1 } },
        persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Retain' },
        volumeClaimTemplates: [claim('data')],
      }),
    );
    await ready(s, 'statefulsets/web', 2);
    await s.see('statefulsets', 'pods', 'persistentvolumeclaims');
    await s.patch('statefulsets/web', { spec: { replicas: 1 } });
    await s.until('persistentvolumeclaims', 'count', 1);
    await s.delete('statefulsets/web');
    await s.until('pods', 'count', 0);
    await s.see('persistentvolumeclaims');
  },

  async 'disruption-budget'(s) {
    await s.create('replicasets', workload('web', { replicas: 2 }));
    await ready(s, 'replicasets/web', 2);
    await s.create('poddisruptionbudgets', {
      ...named('web'),
      spec: { minAvailable: 2, selector: { matchLabels: { app: 'web' } } },
    });
    await s.until('poddisruptionbudgets/web', 'status.currentHealthy', 2);
    await s.evict();
    await s.see('poddisruptionbudgets');
    await s.patch(
      'poddisruptionbudgets/web',
      { spec: { minAvailable: null, maxUnavailable: '50%' } },
      'merge',
    );
    await s.until('poddisruptionbudgets/web', 'status.disruptionsAllowed', 1);
    await s.see('poddisruptionbudgets');
    await s.kubectl('get pdb');
    await s.evict();
  },

  async scheduling(s) {
    await s.create('priorityclasses', { ...named('urgent'), value: 1000, preemptionPolicy: 'Never' });
    await s.until('priorityclasses/urgent', 'value', 1000);
    await s.create('pods', pod('large', {}, { resources: { requests: { cpu: '1000' } } }));
    await s.create('pods', pod('gated', { schedulingGates: [{ name: 'example.com/wait' }] }));
    await s.create('pods', pod('urgent', { priorityClassName: 'urgent' }));
    await s.create('pods', pod('unknown-class', { priorityClassName: 'absent' }));
    await s.until('pods/urgent', 'status.phase', 'Running');
    const term = { labelSelector: { matchLabels: { app: 'urgent' } }, topologyKey: 'kubernetes.io/hostname' };
    await s.create(
      'pods',
      pod('apart', {
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
      }),
    );
    await s.until('pods/apart', 'status.conditions.PodScheduled.reason', 'Unschedulable');
    await s.see('pods');
    await s.kubectl('get pods');
    await s.patch('pods/gated', { spec: { schedulingGates: null } }, 'merge');
    await s.delete('pods/urgent');
    for (const name of ['gated', 'apart']) await s.until(`pods/${name}`, 'status.phase', 'Running');
    await s.see('pods');
  },

  async 'other-strategies'(s) {
    await s.create(
      'deployments',
      workload('recreated', { strategy: { type: 'Recreate' }, revisionHistoryLimit: 0 }),
    );
    await s.create(
      'statefulsets',
      workload('parallel', {
        replicas: 2,
        podManagementPolicy: 'Parallel',
        updateStrategy: { type: 'OnDelete' },
      }),
    );
    await s.create(
      'daemonsets',
      workload('surging', { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }),
    );
    await s.until('pods?fieldSelector=status.phase=Running', 'count', 4);
    const all = ['deployments/recreated', 'statefulsets/parallel', 'daemonsets/surging'];
    for (const target of all) await s.patch(target, newImage('web:2'));
    await s.delete('pods/parallel-0');
    for (const app of ['recreated', 'parallel', 'surging'])
      await s.until(`pods?labelSelector=app=${app}`, 'items.0.spec.containers.0.image', 'web:2');
    await s.see(...all, 'replicasets', 'controllerrevisions', 'pods');
    await s.kubectl('rollout undo daemonset/surging');
    await s.until('pods?labelSelector=app=surging', 'items.0.spec.containers.0.image', 'web:1');
    await s.see('daemonsets', 'controllerrevisions');
    await s.patch('daemonsets/surging', { spec: { template: { spec: { nodeSelector: { disk: 'none' } } } } });
    await s.until('pods?labelSelector=app=surging', 'count', 0);
    await s.see('daemonsets');
  },

  async 'adoption-and-release'(s) {
    await s.create('pods', pod('web'));
    await s.until('pods/web', 'status.phase', 'Running');
    await s.create('replicasets', workload('web'));
    await s.until('pods/web', 'metadata.ownerReferences.0.name', 'web');
    await s.patch('pods/web', { metadata: { labels: { app: 'debugged' } } });
    await s.until('pods?fieldSelector=status.phase=Running', 'count', 2);
    await s.see('replicasets', 'pods');
    const absent = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: 'gone',
      uid: '00000000-0000-4000-8000-000000000000',
    };
    await s.patch('pods/web', { metadata: { ownerReferences: [absent] } });
    await s.until('pods/web', 'code', 404);
  },

  async 'changes-of-a-pod'(s) {
    const cpu = (amount: string) => ({ resources: { requests: { cpu: amount } } });
    const container = (fields: object) => ({ spec: { containers: [{ name: 'main', ...fields }] } });
    await s.create(
      'pods',
      pod('web', { readinessGates: [{ conditionType: 'example.com/open' }] }, cpu('100m')),
    );
    await s.until('pods/web', 'status.phase', 'Running');
    await s.kubectl('get pods -o wide');
    await s.patch('pods/web/status', {
      status: { conditions: [{ type: 'example.com/open', status: 'True' }] },
    });
    await s.patch('pods/web', container(cpu('200m')));
    await s.patch('pods/web/resize', container(cpu('200m')));
    await s.patch('pods/web/ephemeralcontainers', {
      spec: { ephemeralContainers: [{ name: 'debug', image: 'shell' }] },
    });
    await s.patch('pods/web/ephemeralcontainers', { spec: { ephemeralContainers: [] } }, 'merge');
    await s.patch('pods/web', { spec: { tolerations: [] } }, 'merge');
    await s.until('pods/web', 'status.conditions.Ready.status', 'True');
    await s.see('pods');
  },

  async preemption(s) {
    const port = { ports: [{ containerPort: 80, hostPort: 8099 }] };
    await s.create('priorityclasses', { ...named('high'), value: 2000 });
    await s.create('pods', pod('low', {}, port));
    await s.until('pods/low', 'status.phase', 'Running');
    await s.create('pods', pod('high', { priorityClassName: 'high' }, port));
    await s.until('pods/high', 'status.phase', 'Running');
    await s.see('pods');
  },
};
