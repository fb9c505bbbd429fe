import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness, whoIs } from '../../testing/harness.ts';

test('a bootstrap token authenticates its user, unless it has expired or is not enabled for authentication', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const make = (id: string, more: object = {}) =>
    api.make('/api/v1/namespaces/kube-system/secrets', {
      metadata: { name: `bootstrap-token-${id}` },
      type: 'bootstrap.kubernetes.io/token',
      stringData: {
        'token-id': id,
        'token-secret': '0123456789abcdef',
        'usage-bootstrap-authentication': 'true',
        'auth-extra-groups': 'system:bootstrappers:lab',
        ...more,
      },
    });
  await make('aaaaaa', { expiration: '2999-01-01T00:00:00Z' });
  await make('bbbbbb', { expiration: '2020-01-01T00:00:00Z' });
  await make('cccccc', { 'usage-bootstrap-authentication': 'false' });
  assert.deepEqual(await whoIs(api, { token: 'aaaaaa.0123456789abcdef' }), {
    username: 'system:bootstrap:aaaaaa',
    groups: ['system:bootstrappers', 'system:bootstrappers:lab', 'system:authenticated'],
  });
  for (const token of [
    'bbbbbb.0123456789abcdef',
    'cccccc.0123456789abcdef',
    'aaaaaa.0123456789abcdee',
    'dddddd.0123456789abcdef',
  ])
    assert.equal(await whoIs(api, { token }), 401, token);
});
