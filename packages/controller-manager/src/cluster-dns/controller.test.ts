import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ConfigMap, Deployment, type NewObject, Node, ReplicaSet, Service } from '@kubelab/api';
import { defaultCorefile, restartedCondition } from '@kubelab/api/cluster-dns';
import { deploymentController } from '../deployment/controller.ts';
import { startHarness } from '../testing/harness.ts';
import { clusterDnsController } from './controller.ts';
import { hasIgnoredEdit } from './deployment.ts';

const KEY = 'kube-system/coredns';
const FLAGS = {
  'cluster-dns-ip': '10.96.0.10',
  'cluster-domain': 'cluster.local',
  'cluster-dns-deployment': true,
};
const node = (index: number): NewObject<Node> => ({
  metadata: { name: `node-${index}` },
  spec: {},
  status: {
    addresses: [{ type: 'InternalIP', address: `10.0.0.${index}` }],
    conditions: [{ type: 'Ready', status: 'True' }],
  },
});

async function start(t: TestContext, ...services: NewObject<Service>[]) {
  const harness = await startHarness(
    (deps) => [clusterDnsController(deps, FLAGS), deploymentController(deps)],
    {
      prepare(fake) {
        fake.seed(Node, node(1), node(2));
        fake.seed(Service, ...services);
      },
    },
  );
  t.after(harness.stop);
  const edit = async (change: (deployment: Deployment) => void) => {
    harness.client.mutate(Deployment, KEY, change);
    await harness.quiet();
    return harness.client.find(Deployment, KEY);
  };
  return { ...harness, edit };
}

test('KUBEDNS-2 a restart of the Deployment coredns is complete when every server has reported it', async (t) => {
  const { client, edit } = await start(t);
  assert.equal(client.find(Deployment, KEY)?.status?.updatedReplicas, 2);
  for (const time of ['first', 'second']) {
    const restarted = await edit(({ spec: { template } }) => {
      template.metadata = {
        ...template.metadata,
        annotations: { 'kubectl.kubernetes.io/restartedAt': time },
      };
    });
    assert.equal(restarted?.status?.updatedReplicas, undefined);
    for (const count of [1, 2]) {
      const reported = await edit(({ status }) =>
        status?.conditions?.push(restartedCondition(`node-${count}`, time)),
      );
      assert.equal(reported?.status?.updatedReplicas, count);
    }
  }
  assert.deepEqual((await client.list(ReplicaSet)).items, []);
});

test('the Deployment coredns keeps one replica for each Ready node', async (t) => {
  const { client, quiet, edit } = await start(t);
  assert.equal((await edit(({ spec }) => (spec.replicas = 0)))?.spec.replicas, 2);
  client.mutate(Node, 'node-2', (object) => (object.status = { ...object.status, conditions: [] }));
  await quiet();
  const { spec, status } = client.find(Deployment, KEY) ?? {};
  assert.deepEqual([spec?.replicas, status?.availableReplicas], [1, 1]);
});

test('mounting a volume is not an ignored edit, unlike a change of the arguments', async (t) => {
  const { client } = await start(t);
  const before = await client.get(Deployment, { namespace: 'kube-system', name: 'coredns' });
  const isIgnored = (fields: object) => {
    const after = structuredClone(before);
    after.spec.template.spec?.volumes?.push({ name: 'more', configMap: { name: 'more' } });
    Object.assign(after.spec.template.spec?.containers[0] ?? {}, fields);
    return hasIgnoredEdit(before, after);
  };

  assert.equal(isIgnored({ volumeMounts: [{ name: 'more', mountPath: '/more' }] }), false);
  assert.equal(isIgnored({ args: ['-dns.port=54'] }), true);
});

test('a lab of an earlier version gets the Deployment and the metrics port, but no new Corefile', async (t) => {
  const ports = ['UDP', 'TCP'].map((protocol) => ({ name: protocol.toLowerCase(), protocol, port: 53 }));
  const { client } = await start(t, {
    metadata: { namespace: 'kube-system', name: 'kube-dns' },
    spec: { clusterIP: '10.96.0.10', ports },
  });
  const service = client.find(Service, 'kube-system/kube-dns');
  assert.deepEqual(
    service?.spec.ports?.map(({ port }) => port),
    [53, 53, 9153],
  );
  assert.equal(service?.metadata.annotations?.['prometheus.io/scrape'], 'true');
  assert.ok(client.find(Deployment, KEY));
  assert.equal(client.find(ConfigMap, KEY), undefined);
});

test('the Corefile of an earlier release gets the settings that its nodes had built in, but only once', async (t) => {
  const short =
    '.:53 {\n  kubernetes cluster.local in-addr.arpa ip6.arpa\n  forward . /etc/resolv.conf\n  cache 30\n}\n';
  const edited = short.replace('cache', 'hosts {\n192.0.2.9 a.test # mine\n}\nlog . "{name} {type}"\ncache');
  const own = defaultCorefile('cluster.local').replace('ttl 30', 'ttl 5');
  const writtenOut = `.:53 {
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
    }
    forward . /etc/resolv.conf
    hosts {
        192.0.2.9 a.test
        fallthrough
    }
    log . "{name} {type}"
    cache 30 {
        disable success cluster.local
        disable denial cluster.local
    }
    loadbalance
    prometheus :9153
}
`;
  const { client, quiet } = await start(t);
  const store = async (Corefile: string, isOld: boolean) => {
    client.mutate(ConfigMap, KEY, (map) => void (map.data = { Corefile }));
    client.mutate(Service, 'kube-system/kube-dns', ({ metadata }) => {
      metadata.annotations = isOld ? {} : { ...metadata.annotations, touched: 'true' };
    });
    await quiet();
    return client.find(ConfigMap, KEY)?.data;
  };

  assert.deepEqual(await store(short, true), { Corefile: defaultCorefile('cluster.local') });
  assert.deepEqual(await store(edited, true), { Corefile: writtenOut, 'Corefile.original': edited });
  for (const Corefile of [writtenOut, own]) assert.deepEqual(await store(Corefile, true), { Corefile });
  assert.deepEqual(await store(short, false), { Corefile: short });
});
