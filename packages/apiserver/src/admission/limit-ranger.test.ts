import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness, pod } from '../testing/harness.ts';

const NS = '/api/v1/namespaces/shop';
const type = 'application/strategic-merge-patch+json';

test('an update is only checked against a LimitRange for the values that it changes', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('shop');
  const containers = (requests: object) => [{ name: 'c', image: 'x', resources: { requests } }];
  await api.make(`${NS}/pods`, pod('p', { containers: containers({ cpu: '1', memory: '1Mi' }) }));
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
  await api.make(`${NS}/persistentvolumeclaims`, { metadata: { name: 'c' }, spec });
  const limits = [
    { type: 'Container', min: { memory: '1Gi' } },
    { type: 'PersistentVolumeClaim', min: { storage: '1Gi' } },
  ];
  await api.make(`${NS}/limitranges`, { metadata: { name: 'l' }, spec: { limits } });
  await api.ask(`GET ${NS}/limitranges`);

  const resize = (requests: object) =>
    api.ask(`PATCH ${NS}/pods/p/resize`, { type, body: { spec: { containers: containers(requests) } } });
  assert.equal((await resize({ cpu: '2' })).code, 200);
  assert.match((await resize({ memory: '2Mi' })).json.message, /minimum memory usage per Container is 1Gi/);
  const body = { metadata: { labels: { a: 'b' } } };
  assert.equal((await api.ask(`PATCH ${NS}/persistentvolumeclaims/c`, { type, body })).code, 200);
});
