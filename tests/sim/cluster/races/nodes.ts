import { Deployment, getCondition, Node, Pod } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { MANAGER, type Races, SCHEDULER } from './stage.ts';

export const NODE_RACES: Races = {
  async 'heartbeats are late, but no node is dead'({
    world,
    cluster,
    state,
    deploy,
    patch,
    lag,
    leader,
    until,
    ready,
    sleep,
    expect,
  }) {
    const pause = (processes: typeof cluster.processes, ms: number) => {
      for (const { run } of processes) must(run).pausedUntilMs = world.nowMs + ms;
      return sleep(ms + 2000);
    };
    const kubelets = cluster.nodes.map(({ kubelet }) => kubelet);
    const isUnknown = ({ status }: Node) => getCondition(status?.conditions, 'Ready')?.status === 'Unknown';
    await deploy(Deployment, 'web', { replicas: 3 });
    await until(() => ready('web').length === 3);
    await sleep(3000);
    const staysReady = async (ms: number) => !(await until(() => state.all(Node).some(isUnknown), ms));
    void Promise.all([pause([leader()], 1850), pause(kubelets, 3600)]);
    expect(await staysReady(6000), 'a pause of the controller manager does not count against nodes');
    const wasEvicted = until(() => state.all(Pod).some(({ metadata }) => metadata.deletionTimestamp), 40_000);
    await pause(kubelets, 15_000);
    const managers = cluster.processes.filter(({ name }) => name.startsWith('controller-'));
    for (const process of [...managers, ...kubelets.slice(1)]) process.kill();
    for (const process of managers) process.start();
    await sleep(20_000);
    for (const process of kubelets) process.start();
    expect(!(await wasEvicted), 'no pod is evicted while all nodes are silent, or while nodes start slowly');
    void lag('leases', 8000);
    // Other events keep arriving, so that the controller does not blame its own connection.
    for (let count = 0; count < 16; count++)
      void sleep(count * 500).then(() =>
        patch(Node, 'node-1', { metadata: { labels: { count: String(count) } } }),
      );
    expect(await staysReady(8000), 'nodes stay Ready while the watch of Leases is late');
  },

  async 'nodes join and leave'({
    world,
    cluster,
    leader,
    create,
    remove,
    get,
    lag,
    hold,
    loseResult,
    user,
    sleep,
    expect,
  }) {
    const cordoned = { spec: { unschedulable: true } };
    void create(Node, 'extra-1', cordoned);
    await hold(/^node-ipam patch/, () =>
      remove(Node, 'extra-1').then(() => create(Node, 'extra-1', cordoned)),
    );
    await sleep(1000);
    // etcd changes its leader during two assignments. Only the first is committed, and the second is retried
    // first.
    void create(Node, 'extra-2', cordoned);
    await hold(/^node-ipam patch/, async (first) => {
      void create(Node, 'extra-3', cordoned);
      await hold(/^node-ipam patch/, (second) => {
        cluster.etcd.vetoes.add(({ caller }) => caller === second);
        return sleep(50);
      });
      must(leader().run).pausedUntilMs = world.nowMs + 200;
      void lag('nodes', 1000);
      loseResult(first, 'etcd');
      await sleep(50);
    });
    await sleep(2000);
    const caughtUp = lag('nodes', 27_000);
    await create(Node, 'extra-4', cordoned);
    await user.createPod('early', { nodeName: 'extra-4', tolerations: [{ operator: 'Exists' }] });
    await caughtUp;
    expect(get(Pod, 'early'), 'the pod of a node that is not in the cache yet is kept');
    for (const number of [1, 2, 3, 4]) await remove(Node, `extra-${number}`);
    await hold(/^pod-garbage-collector delete/, ({ request }) => user.replacePod(request.path));
  },

  async 'pods are replaced while they are evicted'({ user, patch, hold, sleep }) {
    for (const name of ['one', 'two']) await user.createPod(name, { nodeName: 'node-1' });
    await sleep(500);
    await Promise.all([
      patch(Node, 'node-1', { spec: { taints: [{ key: 'example.test/broken', effect: 'NoExecute' }] } }),
      ...[/^taint-eviction.* patch .*one/, /^taint-eviction.* delete .*two/].map((pattern) =>
        hold(pattern, ({ request }) => user.replacePod(request.path)),
      ),
    ]);
    await sleep(500).then(() => patch(Node, 'node-1', { spec: { taints: null } }));
  },

  async 'every leader loses its Lease'({ cluster, leader, deploy, sleep }) {
    for (let round = 0; round < 2; round++) {
      for (const lease of [MANAGER, SCHEDULER])
        for (const { name } of cluster.apiservers) cluster.network.block(leader(lease).name, name, 7000);
      await sleep(9000);
    }
    await deploy(Deployment, 'web');
  },
};
