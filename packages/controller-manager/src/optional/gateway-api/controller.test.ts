import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CustomResourceDefinition, hashOf, Namespace, Node } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { startHarness } from '../../testing/harness.ts';
import { EDITION, gatewayApiInstaller } from './controller.ts';
import { definitions } from './definitions.ts';

const SYSTEM = { metadata: { name: 'kube-system' } };
const node = (status: string) => ({
  metadata: { name: 'a' },
  spec: {},
  status: { conditions: [{ type: 'Ready', status }] },
});

test('GWAPI-1 the CRDs are installed once, when the cluster has a Ready node', async (t) => {
  const harness = await startHarness((deps) => [gatewayApiInstaller(deps)], {
    prepare: (client) => {
      client.seed(Namespace, SYSTEM);
      client.seed(Node, node('False'));
    },
  });
  t.after(harness.stop);
  const names = () => harness.client.objects(CustomResourceDefinition).map(({ spec }) => spec.names.kind);
  await harness.quiet();
  assert.deepEqual(names(), []);
  await harness.client.patch(
    Node,
    { name: 'a' },
    { status: node('True').status },
    { type: 'merge', subresource: 'status' },
  );
  await harness.quiet();
  assert.deepEqual(names().toSorted(), [
    'BackendTLSPolicy',
    'GRPCRoute',
    'Gateway',
    'GatewayClass',
    'HTTPRoute',
    'ListenerSet',
    'ReferenceGrant',
    'TCPRoute',
    'TLSRoute',
    'UDPRoute',
  ]);
  for (const name of harness.client.objects(CustomResourceDefinition).map(({ metadata }) => metadata.name))
    await harness.client.delete(CustomResourceDefinition, { name });
  await harness.client.patch(Namespace, { name: 'kube-system' }, { metadata: { labels: { a: 'b' } } });
  await harness.quiet();
  assert.deepEqual(names(), []);
});

test('GWAPI-1 if an earlier kubelab installed the Gateway API CRDs, only the kinds added since then are installed', async (t) => {
  const harness = await startHarness((deps) => [gatewayApiInstaller(deps)], {
    prepare: (client) => {
      const annotations = { 'gateway.kubelab.dev/definitions-installed': 'true' };
      client.seed(Namespace, { metadata: { ...SYSTEM.metadata, annotations }, spec: {} });
      client.seed(Node, node('True'));
    },
  });
  t.after(harness.stop);
  await harness.quiet();
  const names = harness.client.objects(CustomResourceDefinition).map(({ spec }) => spec.names.kind);
  assert.deepEqual(names.toSorted(), [
    'BackendTLSPolicy',
    'GRPCRoute',
    'ListenerSet',
    'TCPRoute',
    'TLSRoute',
    'UDPRoute',
  ]);
});

test("GWAPI-2 kubelab's old CRDs are upgraded before any node is Ready, and CRDs installed by others are kept", async (t) => {
  const project = 'https://github.com/kubernetes-sigs/gateway-api';
  const release = 'gateway.networking.k8s.io/bundle-version';
  const stored = (at: number, annotations: Record<string, string>) => {
    const { metadata, spec } = must(definitions[at]).definition;
    const versions = [{ name: 'v1', served: true, storage: true }];
    return { metadata: { name: metadata.name, annotations }, spec: { ...spec, versions } };
  };
  const upstreams = stored(0, { 'api-approved.kubernetes.io': `${project}/pull/1`, [release]: 'v1.4.0' });
  const earlier = stored(1, { 'api-approved.kubernetes.io': project });
  const users = stored(3, { 'api-approved.kubernetes.io': 'unapproved' });
  const { client, stop } = await startHarness((deps) => [gatewayApiInstaller(deps)], {
    prepare: (fake) => {
      const annotations = { 'gateway.kubelab.dev/definitions-installed': '2' };
      fake.seed(Namespace, { metadata: { ...SYSTEM.metadata, annotations }, spec: {} });
      fake.seed(CustomResourceDefinition, upstreams, earlier, users);
    },
  });
  t.after(stop);
  const found = (name = '') => must(client.find(CustomResourceDefinition, name));
  for (const { metadata, spec } of [upstreams, users]) assert.deepEqual(found(metadata.name).spec, spec);
  const gateways = found(earlier.metadata.name);
  assert.equal(gateways.metadata.annotations?.[release], 'v1.6.1');
  assert.ok(gateways.spec.versions[0]?.schema?.openAPIV3Schema?.properties?.spec?.properties?.tls);
  // The controller also installs the ListenerSet CRD, which was missing from the earlier set of CRDs (edition
  // 2).
  assert.equal(found('listenersets.gateway.networking.k8s.io').metadata.annotations?.[release], 'v1.6.1');
});

test('GWAPI-2 the EDITION constant must be incremented whenever the CRDs change', () => {
  assert.deepEqual([EDITION, hashOf(definitions)], [5, '5fc4c46b76']);
});

test("the storage versions are ones that upstream's CRDs list from release 1.2 to 1.6", () => {
  const stored = definitions.map(({ definition: { spec } }) => [
    spec.names.kind,
    spec.versions.find(({ storage }) => storage)?.name,
  ]);
  assert.deepEqual(Object.fromEntries(stored.filter(([, version]) => version !== 'v1')), {
    ReferenceGrant: 'v1beta1',
    TLSRoute: 'v1alpha2',
    TCPRoute: 'v1alpha2',
    UDPRoute: 'v1alpha2',
    BackendTLSPolicy: 'v1alpha3',
  });
});

test('replacing the CRDs causes one event', async (t) => {
  const { client, events, quiet, stop } = await startHarness((deps) => [gatewayApiInstaller(deps)], {
    prepare: (fake) => void fake.seed(CustomResourceDefinition, must(definitions[1]).definition),
  });
  t.after(stop);
  assert.equal(events.length, 0);

  for (const approval of ['one', 'two']) {
    client.mutate(CustomResourceDefinition, 'gateways.gateway.networking.k8s.io', ({ metadata }) => {
      metadata.annotations = { 'api-approved.kubernetes.io': approval };
    });
    await quiet();
  }
  assert.deepEqual(
    events.map(({ reason }) => reason),
    ['BuiltInAddonYielded'],
  );
});
