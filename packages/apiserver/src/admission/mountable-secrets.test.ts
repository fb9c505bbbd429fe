import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const NS = '/api/v1/namespaces/shop';
const using = (name: string) => ({ name: 'c', image: 'x', envFrom: [{ secretRef: { name } }] });

test('a ServiceAccount that enforces its mountable Secrets allows only those that it lists', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('shop');
  await api.make(`${NS}/serviceaccounts`, {
    metadata: { name: 'strict', annotations: { 'kubernetes.io/enforce-mountable-secrets': 'true' } },
    secrets: [{ name: 'listed' }],
  });
  const podWith = (more: object) => ({
    metadata: { name: 'p' },
    spec: { serviceAccountName: 'strict', containers: [using('listed')], ...more },
  });

  const unlisted = /pod references secrets \["other"\] which are not allowed because service account strict/;
  const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'other', key: 'a' } } }];
  for (const [more, message] of [
    [{ volumes: [{ name: 'v', secret: { secretName: 'other' } }] }, unlisted],
    [{ volumes: [{ name: 'v', projected: { sources: [{ secret: { name: 'other' } }] } }] }, unlisted],
    [{ containers: [using('other')] }, unlisted],
    [{ initContainers: [{ name: 'i', image: 'x', env }] }, unlisted],
    [{ imagePullSecrets: [{ name: 'listed' }] }, /imagePullSecrets\[0\].name="listed" is not allowed/],
  ] as const) {
    const { code, json } = await api.ask(`POST ${NS}/pods`, { body: podWith(more) });
    assert.equal(code, 403);
    assert.match(json.message, message);
  }

  await api.make(`${NS}/pods`, podWith({}));
  for (const [secret, code] of [
    ['other', 403],
    ['listed', 200],
  ] as const) {
    const body = { spec: { ephemeralContainers: [{ ...using(secret), name: 'debug' }] } };
    const type = 'application/merge-patch+json';
    assert.equal((await api.ask(`PATCH ${NS}/pods/p/ephemeralcontainers`, { body, type })).code, code);
  }
});
