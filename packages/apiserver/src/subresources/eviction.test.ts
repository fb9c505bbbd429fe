import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { settle } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';

const PODS = '/api/v1/namespaces/default/pods';
let api: Harness;
before(async () => {
  api = await Harness.start({ flags: { 'disable-admission-plugins': 'ServiceAccount' } });
});
after(() => api.stop());

async function unreadyPod(name: string, budgets: readonly string[]): Promise<void> {
  await api.make(PODS, {
    metadata: { name, labels: { name } },
    spec: { nodeName: 'n', containers: [{ name, image: 'x' }] },
  });
  await api.ask(`PATCH ${PODS}/${name}/status`, {
    body: { status: { phase: 'Running' } },
    type: 'application/merge-patch+json',
  });
  const spec = { selector: { matchLabels: { name } }, unhealthyPodEvictionPolicy: 'AlwaysAllow' };
  for (const budget of budgets)
    await api.make('/apis/policy/v1/namespaces/default/poddisruptionbudgets', {
      metadata: { name: budget },
      spec,
    });
  await api.server.objects.upToDate();
}

const evict = (name: string, preconditions?: object) =>
  api.ask(`POST ${PODS}/${name}/eviction`, {
    body: { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name }, deleteOptions: { preconditions } },
  });

test('a wrong UID is a conflict, unless an unready pod bypasses its budget', async () => {
  await unreadyPod('free', []);
  assert.equal((await evict('free', { uid: 'other' })).code, 409);
  await unreadyPod('guarded', ['one']);
  assert.equal((await evict('guarded', { uid: 'other' })).code, 429);
  assert.equal((await evict('guarded', { resourceVersion: '1' })).code, 409);
});

test('a pod with two budgets cannot be evicted', async () => {
  await unreadyPod('twice', ['first', 'second']);
  const { code, json } = await evict('twice');
  assert.deepEqual([code, json.reason], [500, undefined]);
  assert.match(json.message, /^This pod has more than one PodDisruptionBudget/);
});

test('an unsupported verb is rejected before its options are checked', async () => {
  const answer = await api.ask(`PATCH ${PODS}/any/eviction`, {
    body: {},
    type: 'application/apply-patch+yaml',
  });
  assert.equal(answer.code, 405);
});

test('an Eviction of an unknown version is rejected', async () => {
  const body = { apiVersion: 'policy/v2', kind: 'Eviction', metadata: { name: 'any' } };
  assert.equal((await api.ask(`POST ${PODS}/any/eviction`, { body })).code, 400);
});

test('an eviction respects a budget although the cache has not seen it, or that the pod is running', async () => {
  const labels = { name: 'late' };
  await api.make(PODS, {
    metadata: { name: 'late', labels },
    spec: { nodeName: 'n', containers: [{ name: 'late', image: 'x' }] },
  });
  await api.server.objects.upToDate();
  api.store.holdBack(true);
  await api.ask(`PATCH ${PODS}/late/status`, {
    body: { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } },
    type: 'application/merge-patch+json',
  });
  await api.make('/apis/policy/v1/namespaces/default/poddisruptionbudgets', {
    metadata: { name: 'late' },
    spec: { selector: { matchLabels: labels }, minAvailable: 1 },
  });
  const eviction = evict('late');
  await settle();
  api.store.holdBack(false);
  assert.equal((await eviction).code, 429);
});
