import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import type { SubjectAccessReview } from '@kubelab/api';
import { fileWith, kubeconfigFor } from '../testing/files.ts';
import { Harness } from '../testing/harness.ts';
import { authorizersOf } from './configuration.ts';
import { modesOf } from './modes.ts';

test('authorizers run in order, and a denial from a webhook whose match conditions hold is final', async (t) => {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const { spec } = JSON.parse(Buffer.concat(chunks).toString()) as SubjectAccessReview;
      asked.push(`${spec.user} ${spec.resourceAttributes?.verb} ${spec.resourceAttributes?.resource}`);
      const status = {
        allowed: spec.user === 'friend',
        denied: spec.user === 'foe',
        reason: `${spec.user} is known`,
      };
      response.end(JSON.stringify({ status }));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const kubeconfig = kubeconfigFor(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const configuration = fileWith(`
apiVersion: apiserver.config.k8s.io/v1
kind: AuthorizationConfiguration
authorizers:
- type: Webhook
  name: house
  webhook:
    timeout: 3s
    authorizedTTL: 5m
    failurePolicy: NoOpinion
    connectionInfo: {type: KubeConfigFile, kubeConfigFile: "${kubeconfig}"}
    matchConditions: [{expression: "has(request.resourceAttributes) && request.resourceAttributes.resource == 'secrets'"}]
- {type: Node, name: node}
- {type: RBAC, name: rbac}
`);
  const api = await Harness.start({ flags: { 'authorization-config': configuration } });
  t.after(() => api.stop());
  for (const name of ['foe', 'friend', 'stranger']) {
    await api.make('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
      subjects: name === 'friend' ? [] : [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name }],
    });
  }
  const codes = [];
  for (const as of ['foe', 'friend', 'stranger', 'foe'])
    codes.push((await api.ask('GET /api/v1/namespaces/default/secrets', { as })).code);
  assert.deepEqual(codes, [403, 200, 200, 403]);
  assert.deepEqual(asked, ['foe list secrets', 'friend list secrets', 'stranger list secrets']);
  assert.equal((await api.ask('GET /api/v1/namespaces/default/configmaps', { as: 'foe' })).code, 200);
  const denied = await api.ask('GET /api/v1/namespaces/default/secrets', { as: 'foe' });
  assert.match(denied.json.message, /in the namespace "default": foe is known$/);
});

test('an invalid AuthorizationConfiguration is rejected with all of its errors', () => {
  const of = (...authorizers: object[]) => {
    const head = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthorizationConfiguration' };
    return authorizersOf(JSON.stringify({ ...head, authorizers }), () => Buffer.from(''));
  };
  assert.throws(() => of(), /authorizers: Required value: at least one authorization mode/);
  const webhook = { timeout: '31s', failurePolicy: 'Allow', matchConditions: [{ expression: '1 + ' }] };
  assert.throws(
    () =>
      of({ type: 'RBAC', name: 'r' }, { type: 'RBAC', name: 'x' }, { type: 'Webhook', name: 'A', webhook }),
    /authorizers\[1\].type: Duplicate value: "RBAC".*authorizer name is invalid.*must be > 0s and <= 30s.*Unsupported value: "Allow".*connectionInfo.type: Required.*compilation failed/s,
  );
  assert.throws(() => of({ type: 'Node', name: 'n', hook: {} }), /unknown field "authorizers\[0\].hook"/);
});

test('unknown and duplicate authorization modes are rejected', () => {
  assert.deepEqual(modesOf(['Node', 'RBAC']), ['Node', 'RBAC']);
  assert.throws(() => modesOf(['RBAC', 'RBAC']), /more than once/);
  assert.throws(() => modesOf(['rbac']), /"rbac" is not a valid mode/);
});
