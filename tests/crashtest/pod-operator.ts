/**
 * An operator for the tests of `crashtest --manifests`. It copies the data of the ConfigMap `db` to a Secret.
 * It only works inside the pod from install.yaml, because it ignores kubeconfigs and uses fixed ports and
 * paths.
 */
import assert from 'node:assert/strict';
import { lookup } from 'node:dns/promises';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { hostname } from 'node:os';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { serveWebhooks } from './webhook-server.ts';

const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, POD_NAME, GREETING } = process.env;
const account = (name: string) =>
  readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${name}`, 'utf8');

async function api(method: string, path: string, body?: object) {
  const headers = { authorization: `Bearer ${account('token')}`, 'content-type': 'application/json' };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(
      {
        host: 'kubernetes.default.svc',
        method,
        path: `/api/v1/namespaces/${path}`,
        headers,
        ca: account('ca.crt'),
      },
      resolve,
    )
      .on('error', reject)
      .end(body && JSON.stringify(body));
  });
  return { code: response.statusCode, ...((await json(response)) as { data?: Record<string, string> }) };
}

assert.deepEqual(process.argv.slice(2), [`--pod=${hostname()}`, '--local']);
assert.equal(port, '443');
assert.equal((await lookup('kubernetes.default.svc')).address, host);
assert.equal(GREETING, 'hello');
assert.equal(readFileSync('/kubelab-test.conf', 'utf8'), 'hello');
assert.equal((await api('GET', `${account('namespace')}/pods/${POD_NAME}`)).code, 200);
assert.equal((await api('GET', 'default/secrets')).code, 403);
assert.throws(() => writeFileSync('/kubelab-test.conf', ''), { code: 'EROFS' });
// Check that each container start gets a new writable layer. With the `wx` flag, the write fails if the file
// is left over from an earlier start.
writeFileSync('/tmp/kubelab-test-ready', '', { flag: 'wx' });
writeFileSync('/etc/kubelab-test/state', '');

// The operator's own Secret is mounted at /own, so the file appears once the operator has written the Secret.
const isFirstStart = !existsSync('/own/key');
if (isFirstStart)
  await api('PUT', 'ops/secrets/own', { metadata: { name: 'own' }, stringData: { key: 'x' } }).catch(() =>
    process.exit(1),
  );
while (!existsSync('/own/key')) await delay(20);
// Exit after the Secret is first written, like cert-controller with RestartOnSecretRefresh.
if (isFirstStart) process.exit(0);

serveWebhooks(9443);

for (let isDone = false; !isDone; await delay(100)) {
  const { data } = await api('GET', 'default/configmaps/db');
  const copy =
    data &&
    (await api('POST', 'default/secrets', { metadata: { name: 'db' }, stringData: data }).catch(
      () => undefined,
    ));
  isDone = copy?.code === 201 || copy?.code === 409;
}
