// needs: machine
import assert from 'node:assert/strict';
import { Agent, request } from 'node:https';
import { test } from 'node:test';
import { startLab } from '../testing/lab.ts';

const FLOOD_MS = 3000;
const REQUESTS_AT_ONCE = 500;

test('FLOW-1 while one client floods the server, only it gets 429; leases are renewed and /livez responds within a second', async (t) => {
  const lab = await startLab({
    flags: ['--max-requests-inflight=20', '--max-mutating-requests-inflight=10'],
  });
  t.after(() => lab.stop());
  const ask = (
    who: { cert: string; key: string; agent: Agent },
    method: string,
    path: string,
    body?: object,
  ) =>
    new Promise<{ code: number; retryAfter: string | undefined; ms: number; text: string }>(
      (resolve, reject) => {
        const startMs = performance.now();
        const headers = { 'content-type': 'application/json' };
        const options = { host: '127.0.0.1', port: lab.port, path, method, headers, ca: lab.ca, ...who };
        const asked = request(options, (response) => {
          let text = '';
          response.setEncoding('utf8').on('data', (part: string) => (text += part));
          response.once('end', () =>
            resolve({
              code: response.statusCode ?? 0,
              retryAfter: response.headers['retry-after'],
              ms: performance.now() - startMs,
              text,
            }),
          );
        });
        asked.once('error', reject);
        asked.end(body === undefined ? undefined : JSON.stringify(body));
      },
    );
  const as = async (name: string, groups: string[] = [], sockets = 10) => ({
    ...(await lab.certificate(name, groups)),
    agent: new Agent({ keepAlive: true, maxSockets: sockets, maxFreeSockets: sockets }),
  });
  const admin = { ...lab.admin, agent: new Agent({ keepAlive: true }) };
  const binding = [
    'create',
    'clusterrolebinding',
    'flooder',
    '--clusterrole=cluster-admin',
    '--user=flooder',
  ];
  assert.equal((await lab.kubectl(binding)).code, 0);
  const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
  assert.equal(
    (
      await ask(admin, 'POST', leases, {
        metadata: { name: 'kube-scheduler' },
        spec: { holderIdentity: 'me' },
      })
    ).code,
    201,
  );

  const flooder = await as('flooder', [], REQUESTS_AT_ONCE);
  const scheduler = await as('system:kube-scheduler');
  // Open the connections first. On a slow machine, the TLS handshakes alone can take longer than the flood.
  await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, () => ask(flooder, 'GET', '/livez')));
  await ask(scheduler, 'GET', '/livez');
  const codes = new Map<number, number>();
  let retryAfter: string | undefined;
  const untilMs = performance.now() + FLOOD_MS;
  const flood = Array.from({ length: REQUESTS_AT_ONCE }, async (_, worker) => {
    for (let i = 0; performance.now() < untilMs; i++) {
      const answer = await ask(flooder, 'POST', '/api/v1/namespaces/default/configmaps', {
        metadata: { name: `c-${worker}-${i}` },
      });
      codes.set(answer.code, (codes.get(answer.code) ?? 0) + 1);
      if (answer.code === 429) retryAfter = answer.retryAfter;
    }
  });
  const slowest = { lease: 0, livez: 0 };
  await new Promise((resolve) => setTimeout(resolve, 1000));
  while (performance.now() < untilMs) {
    const lease = await ask(scheduler, 'GET', `${leases}/kube-scheduler`);
    const renewed = await ask(scheduler, 'PUT', `${leases}/kube-scheduler`, JSON.parse(lease.text) as object);
    const livez = await ask(scheduler, 'GET', '/livez');
    assert.deepEqual([lease.code, renewed.code, livez.code], [200, 200, 200]);
    slowest.lease = Math.max(slowest.lease, renewed.ms);
    slowest.livez = Math.max(slowest.livez, livez.ms);
  }
  await Promise.all(flood);
  for (const { agent } of [admin, flooder, scheduler]) agent.destroy();
  assert.ok((codes.get(429) ?? 0) > 0 && (codes.get(201) ?? 0) > 0, JSON.stringify([...codes]));
  assert.equal(retryAfter, '1');
  assert.ok(slowest.lease < 1000 && slowest.livez < 1000, JSON.stringify(slowest));
});
