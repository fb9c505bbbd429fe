import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const PODS = '/api/v1/namespaces/default/pods';

test('a binding must name its pod, waits for scheduling gates, and overwrites labels', async (t) => {
  const api = await Harness.start({ flags: { 'disable-admission-plugins': 'ServiceAccount' } });
  t.after(() => api.stop());
  const spec = { schedulingGates: [{ name: 'wait' }], containers: [{ name: 'c', image: 'x' }] };
  await api.make(PODS, { metadata: { name: 'p', labels: { zone: 'old' } }, spec });
  const bind = (name: string) =>
    api.ask(`POST ${PODS}/p/binding`, {
      body: { metadata: { name, labels: { zone: 'new' } }, target: { name: 'n' } },
    });
  assert.equal((await bind('other')).code, 400);
  assert.match((await bind('p')).json.message, /pod p has non-empty \.spec\.schedulingGates$/);
  await api.ask(`PATCH ${PODS}/p`, {
    body: { spec: { schedulingGates: null } },
    type: 'application/merge-patch+json',
  });
  assert.equal((await bind('p')).code, 201);
  assert.equal((await api.ask(`GET ${PODS}/p`)).json.metadata.labels.zone, 'new');
});
