import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { type Logger, silentLogger, startMember } from '@kubelab/component-base';
import { FakeClock, freePort } from '@kubelab/component-base/testing';
import { dashboard } from './member.ts';

async function start(t: TestContext, lab: string) {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-dashboard-'));
  t.after(() => rm(folder, { recursive: true }));
  // This test calls no API server, so any text works as a certificate or key.
  const file = join(folder, 'pem');
  await writeFile(file, `the key of ${lab}`);
  const files = ['certificate-authority', 'client-certificate', 'client-key'].map(
    (flag) => `--${flag}=${file}`,
  );
  const address = `127.0.0.1:${await freePort()}`;
  const own = [`--lab=${lab}`, `--listen=${address}`, `--servers=https://127.0.0.1:${await freePort()}`];
  let pathWithKey = '';
  const log: Logger = {
    ...silentLogger,
    info: (_msg, fields) => void (pathWithKey = fields?.['url'] as string),
  };
  const running = await startMember(dashboard, [...own, ...files, '--print-url='], {
    log,
    clock: new FakeClock(),
  });
  t.after(() => running.stop());
  return {
    running,
    pathWithKey,
    status: async (path: string) => (await fetch(`http://${address}${path}`)).status,
  };
}

test('two dashboards in one process accept only their own keys, and stop independently', async (t) => {
  const [a, b] = [await start(t, 'a'), await start(t, 'b')];
  assert.deepEqual([await a.status(a.pathWithKey), await b.status(a.pathWithKey)], [200, 403]);
  await a.running.stop();
  await assert.rejects(a.status(a.pathWithKey));
  assert.deepEqual([await b.status(b.pathWithKey), await b.status(b.pathWithKey)], [200, 403]);
});
