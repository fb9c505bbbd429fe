import assert from 'node:assert/strict';
import { test } from 'node:test';
import { POLICY_ENFORCER, POLICY_GAP } from '@kubelab/api/cni';
import { Harness } from '../testing/harness.ts';

const POLICIES = '/apis/networking.k8s.io/v1/namespaces/shop/networkpolicies';
const policy = (name: string) => ({ metadata: { name }, spec: { podSelector: {} } });

test('new and changed NetworkPolicies are rejected while a node cannot enforce them', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const patch = (path: string, body: object) =>
    api.ask(`PATCH ${path}`, { body, type: 'application/merge-patch+json' });
  const annotate = (annotations: object) => patch('/api/v1/nodes/n1/status', { metadata: { annotations } });
  await api.namespace('shop');
  await api.make('/api/v1/nodes', { metadata: { name: 'n1' } });
  await api.make(POLICIES, policy('old'));

  await annotate({ [POLICY_GAP]: 'nftables is not available' });
  const { code, json } = await api.ask(`POST ${POLICIES}`, { body: policy('new') });
  assert.equal(code, 403);
  assert.match(json.message, /cannot enforce NetworkPolicies on node n1: nftables is not available/);
  assert.equal((await patch(`${POLICIES}/old`, { spec: { ingress: [{}] } })).code, 403);
  assert.equal((await patch(`${POLICIES}/old`, { metadata: { labels: { a: 'b' } } })).code, 200);
  assert.equal((await api.ask(`DELETE ${POLICIES}/old`)).code, 200);

  await annotate({ [POLICY_ENFORCER]: 'kube-router' });
  await api.make(POLICIES, policy('new'));
});
