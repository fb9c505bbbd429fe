import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Deployment, IngressClass, Namespace, Node, Secret, Service } from '@kubelab/api';
import { BUILT_IN_ADDRESS } from '@kubelab/api/addons';
import { FakeKubeClient } from '@kubelab/client/testing';
import type { AddonSwitches } from '@kubelab/lab/plan';
import { testPlan } from '@kubelab/lab/testing';
import { syncMinikubeAddons } from './minikube.ts';

function cluster() {
  const client = new FakeKubeClient();
  return {
    client,
    sync: (addons: AddonSwitches) => syncMinikubeAddons(client, { ...testPlan(), addons }),
    names: () =>
      [
        ...client.objects(Namespace),
        ...client.objects(IngressClass),
        ...client.objects(Service),
        ...client.objects(Deployment),
      ].map(({ metadata }) => metadata.name),
  };
}

test('an add-on has objects only while it is enabled, and the wait names the pod that is missing', async () => {
  const { sync, names } = cluster();
  await sync({ storage: true });
  assert.deepEqual(names(), []);

  const check = await sync({ ingress: true });
  assert.deepEqual(names(), [
    'ingress-nginx',
    'nginx',
    'ingress-nginx-controller',
    'ingress-nginx-controller',
  ]);
  assert.equal(await check(), 'waiting for ingress-nginx-controller');

  await sync({ ingress: false, metrics: true, 'load-balancer': true });
  assert.deepEqual(names(), ['metallb-system', 'metrics-server']);
});

test("Ingresses get the node's new address after a restart", async () => {
  const { client, sync } = cluster();
  for (const address of ['172.18.0.5', '172.18.0.9']) {
    const status = { addresses: [{ type: 'InternalIP', address }] };
    client.seed(Node, { metadata: { name: 'node-1' }, spec: {}, status });
    await sync({ ingress: true });

    assert.equal(client.objects(IngressClass)[0]?.metadata.annotations?.[BUILT_IN_ADDRESS], address);
  }
});

test("an installed ingress-nginx is neither completed nor deleted, and the user's Secret keeps its namespace", async () => {
  const installed = cluster();
  installed.client.seed(IngressClass, {
    metadata: { name: 'nginx' },
    spec: { controller: 'k8s.io/ingress-nginx' },
  });
  for (const ingress of [true, false]) {
    await installed.sync({ ingress });
    assert.deepEqual(installed.names(), ['nginx']);
  }

  const { client, sync, names } = cluster();
  await sync({ ingress: true });
  client.seed(Secret, { metadata: { name: 'tls', namespace: 'ingress-nginx' } });
  await sync({ ingress: false });
  assert.deepEqual(names(), ['ingress-nginx']);
});
