import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CustomResourceDefinition, Namespace, Node } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { startHarness } from '../testing/harness.ts';
import { gatewayApiInstaller } from './controller.ts';
import { BUNDLE_VERSION, definitions } from './definitions.ts';

const SYSTEM = { metadata: { name: 'kube-system' } };
const node = (status: string) => ({
  metadata: { name: 'a' },
  spec: {},
  status: { conditions: [{ type: 'Ready', status }] },
});

test('GWAPI-1 a cluster gets the kinds once it has a node, and never again', async (t) => {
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
    ...['BackendTLSPolicy', 'GRPCRoute', 'Gateway', 'GatewayClass', 'HTTPRoute', 'ListenerSet'],
    ...['ReferenceGrant', 'TCPRoute', 'TLSRoute', 'UDPRoute'],
  ]);
  for (const name of harness.client.objects(CustomResourceDefinition).map(({ metadata }) => metadata.name))
    await harness.client.delete(CustomResourceDefinition, { name });
  await harness.client.patch(Namespace, { name: 'kube-system' }, { metadata: { labels: { a: 'b' } } });
  await harness.quiet();
  assert.deepEqual(names(), []);
});

test('GWAPI-1 a cluster with the kinds of an earlier edition gets only those that came since', async (t) => {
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

test("the lab's definitions name their release, also those of an earlier edition, and upstream's stay as they are", async (t) => {
  const stored = (at: number, annotations: Record<string, string>) => {
    const { definition } = must(definitions[at]);
    return { ...definition, metadata: { name: definition.metadata.name, annotations } };
  };
  const { client, stop } = await startHarness((deps) => [gatewayApiInstaller(deps)], {
    prepare: (fake) => {
      const annotations = { 'gateway.kubelab.dev/definitions-installed': '2' };
      fake.seed(Namespace, { metadata: { ...SYSTEM.metadata, annotations }, spec: {} });
      fake.seed(Node, node('True'));
      fake.seed(CustomResourceDefinition, stored(0, {}), stored(1, { [BUNDLE_VERSION]: 'v1.4.0' }));
    },
  });
  t.after(stop);
  const releases = client
    .objects(CustomResourceDefinition)
    .map(({ metadata }) => metadata.annotations?.[BUNDLE_VERSION]);
  // The last one is that of ListenerSets, which the second edition lacked.
  assert.deepEqual(releases, ['v1.6.0', 'v1.4.0', 'v1.6.0']);
});
