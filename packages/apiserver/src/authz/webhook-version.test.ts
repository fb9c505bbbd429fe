import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { fileWith, kubeconfigFor } from '../testing/files.ts';
import { Harness } from '../testing/harness.ts';

interface Review {
  readonly apiVersion: string;
  readonly spec: Readonly<Record<string, unknown>>;
}

test('v1beta1 token and authorization webhooks receive v1beta1 reviews', async (t) => {
  const asked: Review[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const { apiVersion, spec } = JSON.parse(Buffer.concat(chunks).toString()) as Review;
      asked.push({ apiVersion, spec });
      const user = { username: 'ann', groups: ['staff'] };
      response.end(JSON.stringify({ status: { authenticated: true, user, allowed: true } }));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const connectionInfo = { type: 'KubeConfigFile', kubeConfigFile: kubeconfigFor(url) };
  const webhook = { subjectAccessReviewVersion: 'v1beta1', failurePolicy: 'Deny', connectionInfo };
  const configuration = {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AuthorizationConfiguration',
    authorizers: [{ type: 'Webhook', name: 'house', webhook }],
  };
  const api = await Harness.start({
    flags: {
      'authorization-config': fileWith(configuration),
      'authentication-token-webhook-config-file': kubeconfigFor(url),
      'authentication-token-webhook-version': 'v1beta1',
    },
  });
  t.after(() => api.stop());
  const { code } = await api.ask('GET /api/v1/namespaces/default/secrets', { as: null, token: 'of-ann' });
  assert.equal(code, 200);
  const [token, access] = asked;
  assert.deepEqual(
    [token?.apiVersion, access?.apiVersion],
    ['authentication.k8s.io/v1beta1', 'authorization.k8s.io/v1beta1'],
  );
  assert.deepEqual(
    [access?.spec['user'], access?.spec['group'], access?.spec['groups']],
    ['ann', ['staff', 'system:authenticated'], undefined],
  );
});
