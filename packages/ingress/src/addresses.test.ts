import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { apiErrorFrom, EndpointSlice, Node, Service } from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient } from '@kubelab/client/testing';
import { seededRandom, silentLogger as log } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { Addresses } from './addresses.ts';
import { Backends } from './backends.ts';
import type { AddressRequest } from './core/address-service.ts';

const metadata = { namespace: 'default', name: 'shop-kubelab' };
const request: AddressRequest = { metadata, ports: [{ protocol: 'TCP', port: 80, targetPort: 62_000 }] };

function setUp(t: TestContext) {
  const [clock, random] = [new FakeClock(), seededRandom(1)];
  const client = new FakeKubeClient({ clock });
  const createInformers = () => createInformerFactory(client, { clock, random, log });
  const startController = (hasBalancer = true) => {
    const backends = new Backends(createInformers);
    backends.need('test', true);
    t.after(() => backends.stop());
    const flags = { 'publish-status-address': [], 'ingress-class': 'kubelab', 'load-balancer': hasBalancer };
    return new Addresses({ flags, client, createInformers, backends, clock, random, log, signal: t.signal });
  };
  const nodeStatus = (ready: string, ...addresses: string[]) => ({
    conditions: [{ type: 'Ready', status: ready }],
    addresses: addresses.map((address) => ({ type: 'InternalIP', address })),
  });
  const change = async (patch: object, subresource?: 'status') => {
    await client.patch(Service, metadata, patch, { type: 'merge', ...(subresource && { subresource }) });
    await clock.advance(2000);
  };
  return { clock, client, startController, nodeStatus, change };
}

test('the endpoints of an address are the Ready nodes, in each IP family', async (t) => {
  const { clock, client, startController, nodeStatus, change } = setUp(t);
  for (const i of [1, 2])
    client.seed(Node, {
      metadata: { name: `node-${i}` },
      spec: {},
      status: nodeStatus('True', `10.0.0.${i}`, `fd00::${i}`),
    });
  client.seed(Node, { metadata: { name: 'hollow' }, spec: {}, status: nodeStatus('True', '127.0.0.1') });
  const addresses = startController();
  addresses.request('gateways', [request]);
  await clock.advance(2000);
  await change({ spec: { ipFamilies: ['IPv4', 'IPv6'] } });
  const endpoints = () =>
    ['ipv4', 'ipv6'].flatMap((family) => {
      const slice = client.find(EndpointSlice, `default/shop-kubelab-${family}`);
      return (slice?.endpoints ?? []).map((each) => `${each.addresses[0]} ${slice?.ports?.[0]?.port}`);
    });
  assert.deepEqual(endpoints(), ['10.0.0.1 62000', '10.0.0.2 62000', 'fd00::1 62000', 'fd00::2 62000']);

  const status = nodeStatus('Unknown', '10.0.0.1');
  await client.patch(Node, { name: 'node-1' }, { status }, { type: 'merge', subresource: 'status' });
  addresses.request('gateways', [{ metadata, ports: [{ protocol: 'UDP', port: 53, targetPort: 63_000 }] }]);
  await clock.advance(2000);
  assert.deepEqual(endpoints(), ['10.0.0.2 63000', 'fd00::2 63000']);
  assert.deepEqual(
    (await client.get(Service, metadata)).spec.ports?.map(({ name }) => name),
    ['udp-53'],
  );
});

test("the address is the load balancer's, and a failure to assign one is passed on", async (t) => {
  const { clock, startController, change } = setUp(t);
  const addresses = startController();
  addresses.request('gateways', [request]);
  await clock.advance(2000);
  assert.deepEqual(addresses.of(request), { addresses: [] });
  await change(
    { status: { conditions: [{ type: 'Assigned', status: 'False', message: 'none is left' }] } },
    'status',
  );
  assert.equal(
    addresses.of(request).problem,
    'Service default/shop-kubelab has no load balancer address: none is left',
  );
  await change({ status: { loadBalancer: { ingress: [{ ip: '10.0.0.201' }] } } }, 'status');
  assert.deepEqual(addresses.of(request), { addresses: ['10.0.0.201'] });
});

test('in a cluster without a load balancer, the address is the cluster IP', async (t) => {
  const { clock, startController, change } = setUp(t);
  const addresses = startController(false);
  addresses.request('gateways', [request]);
  await clock.advance(2000);
  await change({ spec: { clusterIPs: ['10.96.0.7'] } });
  assert.deepEqual(addresses.of(request), { addresses: ['10.96.0.7'] });
});

test('ADDRESS-1 a Service is deleted when its request ends, but not by a controller that has not seen the request', async (t) => {
  const { clock, client, startController } = setUp(t);
  const [ahead, behind] = [startController(), startController()];
  ahead.request('gateways', [request]);
  await clock.advance(2000);
  const { uid } = (await client.get(Service, metadata)).metadata;
  behind.request('gateways', []);
  await clock.advance(2000);
  assert.equal(client.find(Service, 'default/shop-kubelab')?.metadata.uid, uid);
  ahead.request('gateways', []);
  await clock.advance(2000);
  assert.equal(client.find(Service, 'default/shop-kubelab'), undefined);
});

test("a user's Service with the same name is neither changed nor deleted", async (t) => {
  const { clock, client, startController } = setUp(t);
  const own = await client.create(Service, { metadata, spec: { ports: [{ port: 8080 }] } });
  const addresses = startController();
  addresses.request('gateways', [request]);
  await clock.advance(2000);
  assert.match(addresses.of(request).problem ?? '', /Another Service has the name default\/shop-kubelab/);
  addresses.request('gateways', []);
  await clock.advance(2000);
  assert.deepEqual(await client.get(Service, metadata), own);
});

test('a rejected Service is reported, and created once the API server accepts it', async (t) => {
  const { clock, client, startController } = setUp(t);
  const create = t.mock.method(client, 'create', () =>
    Promise.reject(apiErrorFrom({ code: 403, message: 'exceeded quota' })),
  );
  const addresses = startController();
  addresses.request('gateways', [request]);
  await clock.advance(2000);
  assert.match(addresses.of(request).problem ?? '', /exceeded quota/);
  create.mock.restore();
  await clock.advance(10_000);
  assert.equal(client.find(Service, 'default/shop-kubelab')?.spec.type, 'LoadBalancer');
  assert.equal(addresses.of(request).problem, undefined);
});
