import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Endpoints, EndpointSlice, Service } from '@kubelab/api';
import type { FakeKubeClient } from '@kubelab/client/testing';
import { startHarness } from '../testing/harness.ts';
import { endpointSliceMirroringController } from './controller.ts';

const metadata = { name: 'outside', namespace: 'default' };
const start = (selector: Record<string, string> | undefined, labels: Record<string, string> = {}) =>
  startHarness((deps) => [endpointSliceMirroringController(deps)], {
    prepare: (client: FakeKubeClient) => {
      client.seed<Service>(Service, {
        metadata,
        spec: { ports: [{ port: 80 }], ...(selector === undefined ? {} : { selector }) },
      });
      client.seed<Endpoints>(Endpoints, {
        metadata: { ...metadata, labels },
        subsets: [
          {
            addresses: [{ ip: '192.0.2.1' }],
            notReadyAddresses: [{ ip: '192.0.2.2' }],
            ports: [{ port: 8080, protocol: 'TCP' }],
          },
        ],
      });
    },
  });
const addresses = (client: FakeKubeClient) =>
  client
    .objects(EndpointSlice)
    .flatMap((slice) =>
      (slice.endpoints ?? []).map(({ addresses: [ip], conditions }) => [ip, conditions?.ready]),
    );

test('manually created Endpoints are mirrored to a slice, which is updated and deleted with them', async (t) => {
  const { client, quiet, stop } = await start(undefined);
  t.after(stop);
  assert.deepEqual(addresses(client), [
    ['192.0.2.1', true],
    ['192.0.2.2', false],
  ]);
  const [slice] = client.objects(EndpointSlice);
  assert.equal(slice?.metadata.labels?.['kubernetes.io/service-name'], 'outside');
  client.mutate(Endpoints, 'default/outside', (object) => {
    object.subsets = [{ addresses: [{ ip: '192.0.2.9' }], ports: [{ port: 8080, protocol: 'TCP' }] }];
  });
  await quiet();
  assert.deepEqual(addresses(client), [['192.0.2.9', true]]);
  client.removeNow(Endpoints, 'default/outside');
  await quiet();
  assert.deepEqual(addresses(client), []);
});

test('EPM-1 Endpoints with a skip-mirror or managed-by label, or whose Service has a selector, are not mirrored', async (t) => {
  for (const [selector, labels] of [
    [{ app: 'web' }, {}],
    [undefined, { 'endpoints.kubernetes.io/managed-by': 'cluster-dns-controller' }],
    [undefined, { 'endpointslice.kubernetes.io/skip-mirror': 'true' }],
  ] as const) {
    const { client, stop } = await start(selector, labels);
    t.after(stop);
    assert.deepEqual(addresses(client), []);
  }
});

test("when a Service's selector is removed, its remaining Endpoints are mirrored", async (t) => {
  const { client, quiet, stop } = await start(
    { app: 'web' },
    { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' },
  );
  t.after(stop);
  client.mutate(Service, 'default/outside', ({ spec }) => void delete spec.selector);
  await quiet();
  assert.equal(addresses(client).length, 2);
});

test('a mirrored slice follows the labels and annotations of its Endpoints', async (t) => {
  const { client, quiet, stop } = await start(undefined);
  t.after(stop);
  client.mutate(Endpoints, 'default/outside', (object) => {
    object.metadata.labels = { tier: 'db' };
    object.metadata.annotations = { k: 'v', 'kubectl.kubernetes.io/last-applied-configuration': '{}' };
  });
  await quiet();
  const { labels, annotations } = client.objects(EndpointSlice)[0]?.metadata ?? {};
  assert.deepEqual([labels?.['tier'], annotations], ['db', { k: 'v' }]);
});

test('each port is mirrored to one slice, together with the ports that have the same addresses', async (t) => {
  const { client, quiet, stop } = await start(undefined);
  t.after(stop);
  const subset = (ip: string, ...ports: number[]) => ({
    addresses: [{ ip }],
    ports: ports.map((port) => ({ name: `p${port}`, port })),
  });
  client.mutate(Endpoints, 'default/outside', (object) => {
    object.subsets = [subset('192.0.2.1', 80, 81), subset('192.0.2.2', 81, 80, 82), subset('192.0.2.1', 80)];
  });
  await quiet();
  const slices = client
    .objects(EndpointSlice)
    .map(({ ports = [], endpoints = [] }) =>
      [...ports.map(({ port }) => port), ...endpoints.flatMap((endpoint) => endpoint.addresses)].join(' '),
    );
  assert.deepEqual(new Set(slices), new Set(['80 81 192.0.2.1 192.0.2.2', '82 192.0.2.2']));
});

test('an IPv6 address is mirrored in canonical form', async (t) => {
  const { client, quiet, stop } = await start(undefined);
  t.after(stop);
  client.mutate(
    Endpoints,
    'default/outside',
    (object) => void (object.subsets = [{ addresses: [{ ip: 'FD00:0::1' }] }]),
  );
  await quiet();
  assert.deepEqual(addresses(client), [['fd00::1', true]]);
});
