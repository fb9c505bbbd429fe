import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { Service } from '@kubelab/api';
import { Harness } from '../testing/harness.ts';

const PATH = '/api/v1/namespaces/default/services';
const TCP = { name: 'tcp', port: 53 };
const UDP = { name: 'udp', port: 53, protocol: 'UDP' };
const nodePorts = ({ spec }: Service) => spec.ports?.map(({ nodePort }) => nodePort);

async function start(t: TestContext) {
  const api = await Harness.start();
  t.after(() => api.stop());
  return {
    create: (name: string, spec: object) => api.ask(`POST ${PATH}`, { body: { metadata: { name }, spec } }),
    patch: (name: string, spec: object) =>
      api.ask(`PATCH ${PATH}/${name}`, { body: { spec }, type: 'application/merge-patch+json' }),
  };
}

test('the protocols of one port share a node port in a new Service, and keep it', async (t) => {
  const { create, patch } = await start(t);
  const asked = await create('asked', { type: 'NodePort', ports: [TCP, { ...UDP, nodePort: 30_003 }] });
  assert.deepEqual(nodePorts(asked.json), [30_003, 30_003]);
  assert.deepEqual(nodePorts((await patch('asked', { ports: [TCP, UDP] })).json), [30_003, 30_003]);
  const picked = await create('picked', { type: 'LoadBalancer', ports: [TCP, UDP] });
  assert.equal(new Set(nodePorts(picked.json)).size, 1);
});

test('a protocol that an update adds gets its own node port', async (t) => {
  const { create, patch } = await start(t);
  await create('a', { type: 'NodePort', ports: [TCP] });
  assert.equal(new Set(nodePorts((await patch('a', { ports: [TCP, UDP] })).json)).size, 2);
});

test('a load balancer keeps its node ports when allocation is turned off, until they are removed', async (t) => {
  const { create, patch } = await start(t);
  const made = await create('a', { type: 'LoadBalancer', ports: [TCP] });
  assert.deepEqual(
    nodePorts((await patch('a', { allocateLoadBalancerNodePorts: false })).json),
    nodePorts(made.json),
  );
  assert.deepEqual(nodePorts((await patch('a', { ports: [TCP] })).json), [undefined]);
  assert.match(
    (await patch('a', { ports: [{ ...TCP, nodePort: 80 }] })).json.message,
    /not in the valid range/,
  );
  await patch('a', { ports: [{ ...TCP, nodePort: 30_001 }] });
  assert.deepEqual(nodePorts((await patch('a', { type: 'ClusterIP' })).json), [undefined]);
});
