import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Logger } from '@kubelab/component-base';
import { Harness, pod } from './testing/harness.ts';

const CANARY = 'canary-2f9c41';

/** Records everything that is logged, at every level. */
function listening(lines: string[]): Logger {
  const keep = (message: string, fields?: object) =>
    void lines.push(
      `${message} ${JSON.stringify(fields, (_key, value: unknown) => (value instanceof Error ? String(value.stack) : value))}`,
    );
  return { error: keep, warn: keep, info: keep, debug: keep, child: () => listening(lines) };
}

test('secrets never appear in logs, metrics, events or errors', async (t) => {
  const lines: string[] = [];
  const api = await Harness.start({ log: listening(lines) });
  t.after(() => api.stop());
  await api.namespace('ns');
  const secrets = '/api/v1/namespaces/ns/secrets';
  const answers: string[] = [];
  const ask = async (line: string, asked: object) => void answers.push((await api.ask(line, asked)).text);
  const canary = Buffer.from(CANARY).toString('base64');
  await api.make(secrets, { metadata: { name: 's' }, stringData: { password: CANARY } });

  // Trigger various errors with requests that contain the secret.
  await ask(`POST ${secrets}`, { body: { metadata: { name: 's' }, stringData: { password: CANARY } } });
  await ask(`POST ${secrets}`, {
    body: { metadata: { name: 'BAD NAME' }, stringData: { password: CANARY } },
  });
  await ask(`POST ${secrets}`, {
    as: 'bob',
    body: { metadata: { name: 'x' }, stringData: { password: CANARY } },
  });
  await ask(`PUT ${secrets}/s`, {
    body: { metadata: { name: 's', resourceVersion: '1' }, data: { password: canary } },
  });
  await ask(`POST ${secrets}`, {
    body: { metadata: { name: 'y' }, type: 'kubernetes.io/tls', stringData: { password: CANARY } },
  });
  await ask(`GET /api/v1/nodes`, { token: `${CANARY}.x.y` });
  await ask('GET /api/v1/nodes', { as: null, headers: { authorization: `Basic ${canary}` } });
  await ask('POST /apis/authentication.k8s.io/v1/tokenreviews', { body: { spec: { token: CANARY } } }).then(
    () => answers.pop(),
  );
  await ask('POST /api/v1/namespaces/ns/pods', { body: pod('p', { serviceAccountName: 'nobody' }) });
  await ask('GET /metrics', {});
  await ask('GET /api/v1/events', {});

  const told = [...answers, ...lines].filter((text) => text.includes(CANARY) || text.includes(canary));
  assert.deepEqual(told, []);
});
