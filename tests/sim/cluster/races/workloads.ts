import {
  DaemonSet,
  Deployment,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  Service,
  StatefulSet,
} from '@kubelab/api';
import { NAMESPACE, template } from '../manifests.ts';
import type { Races } from './stage.ts';

const version = (value: string) => ({
  spec: { template: { metadata: { annotations: { version: value } } } },
});
const selecting = (app: string) => ({ spec: { selector: { app }, ports: [{ port: 80 }] } });
const SERVERS = [
  [Deployment, 'web'],
  [StatefulSet, 'db'],
  [DaemonSet, 'agent'],
] as const;

export const WORKLOAD_RACES: Races = {
  async 'pods appear late'({ lag, deploy, startJob, patch, until, ready }) {
    await Promise.all([
      lag('pods', 2000),
      deploy(Deployment, 'web', { replicas: 3 }),
      deploy(DaemonSet, 'agent'),
      startJob(1),
    ]);
    await until(() => ready('web').length === 3);
    await Promise.all([lag('pods', 2000), patch(Deployment, 'web', { spec: { replicas: 1 } })]);
  },

  async 'controllers see their own writes late'({ lag, deploy, create, patch, sleep }) {
    const caughtUp = lag('replicasets controllerrevisions endpointslices', 3000);
    await Promise.all([
      deploy(Deployment, 'web'),
      deploy(DaemonSet, 'agent'),
      create(Service, 'agent', selecting('agent')),
    ]);
    for (const value of ['2', '3']) await sleep(500).then(() => patch(DaemonSet, 'agent', version(value)));
    await caughtUp;
    await sleep(8000);
    void lag('endpoints', 2000);
    for (const app of ['nothing', 'agent'])
      await sleep(500).then(() => patch(Service, 'agent', selecting(app)));
  },

  async 'rollouts and evictions with a late pod cache'(stage) {
    const { lag, deploy, startDatabase, create, patch, until, ready, pods, expect, user } = stage;
    await deploy(Deployment, 'web', {
      replicas: 3,
      strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
    });
    await deploy(DaemonSet, 'agent', {
      updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
    });
    await startDatabase('shared', { replicas: 3 });
    await create(PodDisruptionBudget, 'web', {
      spec: { minAvailable: 1, selector: { matchLabels: { app: 'web' } } },
    });
    await until(() => SERVERS.every(([, app]) => ready(app).length === 3));
    const isShort = () => ready('web').length < 3 || ready('agent').length < 3 || ready('db').length < 2;
    const isOver = () => pods('web').filter(({ metadata }) => !metadata.deletionTimestamp).length > 4;
    const wasWrong = until(() => isShort() || isOver(), 12_000);
    for (const [type, name] of SERVERS) await patch(type, name, version('2'));
    for (let round = 0; round < 12; round++) await lag('pods', 900);
    expect(!(await wasWrong), 'rollouts stay within maxSurge and maxUnavailable');
    void lag('pods', 3000);
    for (const { metadata } of ready('web')) {
      const eviction = {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name: metadata.name, namespace: NAMESPACE },
      };
      const evicted = user.send('evict', metadata.name, (client) =>
        client.createSubresource(Pod, metadata, 'eviction', eviction),
      );
      await Promise.race([evicted, stage.sleep(500)]);
      await stage.sleep(300);
    }
    expect(ready('web').length > 0, 'evictions leave minAvailable pods');
  },

  async 'orphans appear'({ lag, deploy, create, remove, hold, sleep, until, ready, expect }) {
    await deploy(DaemonSet, 'agent');
    await until(() => ready('agent').length === 3);
    const uids = () =>
      ready('agent')
        .map(({ metadata }) => metadata.uid)
        .toSorted()
        .join();
    const before = uids();
    await remove(DaemonSet, 'agent', { propagationPolicy: 'Orphan' });
    await sleep(1000)
      .then(() => deploy(DaemonSet, 'agent'))
      .then(() => sleep(2000));
    expect(uids() === before, 'a recreated DaemonSet keeps its pods');
    const caughtUp = lag('daemonsets', 2000);
    await remove(DaemonSet, 'agent');
    await create(Pod, 'late-agent', template('agent'));
    await caughtUp;
    // The ReplicaSet's new pods reach the cache while it adopts another pod.
    void deploy(ReplicaSet, 'bare', { replicas: 2 });
    await hold(/^replicaset create .*pods$/, async () => {
      await create(Pod, 'orphan', template('bare'));
      await sleep(100);
      void lag('pods', 500);
    });
    await hold(/get .*replicasets\/bare/, () => sleep(1000));
  },

  async 'pods change while they are deleted'({
    deploy,
    startDatabase,
    patch,
    hold,
    user,
    until,
    ready,
    sleep,
  }) {
    await Promise.all([deploy(Deployment, 'web', { replicas: 3 }), startDatabase('shared', { replicas: 2 })]);
    await until(() => ready('web').length === 3 && ready('db').length === 2);
    for (const [type, name, replicas] of [
      [StatefulSet, 'db', 1],
      [Deployment, 'web', 2],
    ] as const) {
      void patch(type, name, { spec: { replicas } });
      await hold(/set delete .*\/pods\//, ({ request }) => user.replacePod(request.path));
    }
    await patch(StatefulSet, 'db', { spec: { replicas: 2 } });
    void patch(Deployment, 'web', { spec: { replicas: 1 } });
    await hold(/^replicaset delete/, ({ request }) =>
      patch(Pod, request.path.split('/').at(-1) ?? '', { metadata: { labels: null, ownerReferences: null } }),
    );
    await sleep(1000).then(() => patch(Deployment, 'web', { spec: { replicas: 2 } }));
  },

  async 'a pod comes and goes while the watch is broken'({
    lag,
    deploy,
    remove,
    until,
    pods,
    sleep,
    cluster,
    leader,
    ready,
  }) {
    void lag('pods', 2000);
    await deploy(Deployment, 'web');
    await until(() => pods('web')[0]);
    await remove(Pod, pods('web')[0]?.metadata.name ?? '', { gracePeriodSeconds: 0 });
    await sleep(1000);
    for (const connection of cluster.api.connections)
      if (connection.client === leader().run) connection.expire('pods');
    await until(() => ready('web')[0], 310_000);
  },
};
