import assert from 'node:assert/strict';
import { test } from 'node:test';
import { urlWith } from './cluster.ts';
import { parseDestination } from './follow.ts';
import { alwaysFails, failed, passed, unsure, worstOf } from './steps.ts';

test('a suggested URL has the usual scheme of its port', () => {
  const moved = (url: string, port: string) => urlWith(parseDestination(url), { port });
  assert.equal(moved('https://a/x', '80'), '`http://a/x`');
  assert.equal(moved('http://a', '443'), '`https://a/`');
  assert.equal(moved('https://a', '8443'), '`https://a:8443/`');
  assert.equal(moved('tcp://a:1', '80'), '`tcp://a:80`');
});

test("kubectl's name for a Service is not taken for a host and a path", () => {
  assert.throws(() => parseDestination('svc/api:8080'), /such as http:\/\/api:8080/);
  assert.equal(parseDestination('http://svc/api').host, 'svc');
});

test('an endpoint that fails does not hide one whose result is unknown', async () => {
  const broken = failed('Socket', 'no-listener', 'closed', 'Listen.');
  for (const [other, statuses] of [
    [unsure('Ingress', 'unclear'), 'unknown,failed'],
    [passed('Socket', 'open'), 'failed'],
    [broken, 'failed'],
  ] as const) {
    const steps = await worstOf([other, broken], (step) => Promise.resolve([step]));
    assert.equal(steps.map(({ status }) => status).join(), statuses);
    assert.equal(alwaysFails(steps), other === broken);
  }
});
