import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { fileWith, kubeconfigFor } from '../testing/files.ts';
import { Harness, type TestFlags } from '../testing/harness.ts';

/** The webhook's answer for each user. For other users, it fails. */
const STATUS: Readonly<Record<string, object>> = {
  allowed: { allowed: true },
  denied: { denied: true },
  silent: {},
};

/**
 * Starts an API server that asks the webhook. Returns a function that gives the status code of a user's
 * request.
 */
async function start(t: TestContext, flagsFor: (kubeconfig: string) => TestFlags) {
  const server = createServer((request, response) => {
    void json(request).then((review) => {
      const status = STATUS[(review as { spec: { user: string } }).spec.user];
      response.writeHead(status === undefined ? 400 : 200).end(JSON.stringify({ status }));
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  const api = await Harness.start({
    flags: flagsFor(kubeconfigFor(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)),
  });
  t.after(() => api.stop());
  return (...users: string[]) =>
    Promise.all(users.map(async (as) => (await api.ask('GET /api/v1/secrets', { as })).code));
}

test('with --authorization-mode=Webhook, only a request that the webhook allows succeeds', async (t) => {
  const codesOf = await start(t, (file) => ({
    'authorization-mode': 'Webhook',
    'authorization-webhook-config-file': file,
  }));
  assert.deepEqual(await codesOf('allowed', 'denied', 'silent', 'failing'), [200, 403, 403, 403]);
});

for (const [failurePolicy, onFailure] of [
  ['Deny', 403],
  ['NoOpinion', 200],
] as const)
  test(`with failurePolicy ${failurePolicy}, a failed call or match condition gives ${onFailure} if the next authorizer allows`, async (t) => {
    const matchConditions = [
      { expression: "request.user != 'skipped'" },
      { expression: "request.user != 'unknown' || int(request.user) > 0" },
    ];
    const codesOf = await start(t, (kubeConfigFile) => {
      const connectionInfo = { type: 'KubeConfigFile', kubeConfigFile };
      const versions = { subjectAccessReviewVersion: 'v1', matchConditionSubjectAccessReviewVersion: 'v1' };
      const authorizers = [
        {
          type: 'Webhook',
          name: 'house',
          webhook: { ...versions, failurePolicy, connectionInfo, matchConditions },
        },
        { type: 'AlwaysAllow', name: 'rest' },
      ];
      return {
        'authorization-config': fileWith({
          apiVersion: 'apiserver.config.k8s.io/v1',
          kind: 'AuthorizationConfiguration',
          authorizers,
        }),
      };
    });
    assert.deepEqual(await codesOf('denied', 'silent', 'skipped', 'failing', 'unknown'), [
      403,
      200,
      200,
      onFailure,
      onFailure,
    ]);
  });

test('an allowed and a denied request are each remembered for their own time', async (t) => {
  const codesOf = await start(t, (file) => ({
    'authorization-mode': 'Webhook',
    'authorization-webhook-config-file': file,
    'authorization-webhook-cache-authorized-ttl': '0',
    'authorization-webhook-cache-unauthorized-ttl': '1h',
  }));
  assert.deepEqual(await codesOf('allowed', 'silent'), [200, 403]);

  t.mock.property(STATUS, 'allowed', {});
  t.mock.property(STATUS, 'silent', { allowed: true });
  assert.deepEqual(await codesOf('allowed', 'silent'), [403, 403]);
});
