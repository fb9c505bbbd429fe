import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { Harness, whoIs } from '../testing/harness.ts';

const NS = '/api/v1/namespaces/ns';

for (const [kind, path] of [
  ['Secret', `${NS}/secrets`],
  ['Node', '/api/v1/nodes'],
] as const)
  test(`a token that is bound to a ${kind} expires a minute after its deletion starts, and is not valid for its successor`, async (t) => {
    let aheadMs = 0;
    const api = await Harness.start({ clock: { ...realClock, now: () => realClock.now() + aheadMs } });
    t.after(() => api.stop());
    await api.namespace('ns');
    await api.make(path, { metadata: { name: 'x', finalizers: ['example.com/hold'] } });
    const spec = { boundObjectRef: { apiVersion: 'v1', kind, name: 'x' } };
    const { token } = (await api.make(`${NS}/serviceaccounts/default/token`, { spec })).status;
    const isValid = async () => {
      await api.server.objects.upToDate();
      return (await whoIs(api, { token })) !== 401;
    };

    await api.ask(`DELETE ${path}/x`);
    assert.equal(await isValid(), true);
    aheadMs = 120_000;
    assert.equal(await isValid(), false);
    await api.ask(`PATCH ${path}/x`, {
      type: 'application/merge-patch+json',
      body: { metadata: { finalizers: null } },
    });
    await api.make(path, { metadata: { name: 'x' } });
    aheadMs = 240_000;
    assert.equal(await isValid(), false);
  });
