import assert from 'node:assert/strict';
import { closeSync, openSync } from 'node:fs';
import { test } from 'node:test';
import { createLogger, realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { ApiServer } from '../server.ts';
import { StoreError } from '../store/store.ts';
import { fileWith } from '../testing/files.ts';
import { Harness, testFlags } from '../testing/harness.ts';
import { MemoryStore } from '../testing/memory-store.ts';

const failed = (text: string) => [...text.matchAll(/^\[-\](\S+)/gm)].map(([, name]) => name);

test('/livez and /readyz fail while etcd is unavailable, and /metrics/slis reports the check results', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  for (const path of ['healthz', 'livez', 'readyz'])
    assert.match((await api.ask(`GET /${path}?verbose`)).text, /^\[\+\]etcd ok\n.*check passed\n$/ms);
  assert.equal((await api.ask('GET /readyz/poststarthook/rbac/bootstrap-roles')).text, 'ok');
  assert.equal((await api.ask('GET /livez/shutdown')).code, 404);

  api.store.failure = new StoreError('unavailable', 'no leader');
  assert.deepEqual(failed((await api.ask('GET /livez')).text), ['etcd']);
  assert.deepEqual(failed((await api.ask('GET /readyz')).text), ['etcd', 'etcd-readiness']);
  assert.equal((await api.ask('GET /livez?exclude=etcd')).code, 200);
  api.store.failure = undefined;
  const { text } = await api.ask('GET /metrics/slis');
  assert.match(text, /^kubernetes_healthcheck\{name="etcd",type="livez"\} 0$/m);
  assert.match(text, /^kubernetes_healthchecks_total\{name="etcd",status="success",type="livez"\} 1$/m);
  assert.equal((await api.ask('GET /livez')).code, 200);
});

test('the "log" check of /livez fails when log lines cannot be written', async (t) => {
  const readOnly = openSync(fileWith(''), 'r');
  const log = createLogger('test', 'error', [readOnly]);
  const api = await Harness.start({ log });
  t.after(() => api.stop().then(() => closeSync(readOnly)));
  assert.equal((await api.ask('GET /livez/log')).code, 200);
  log.error('x'.repeat(1 << 20));
  assert.deepEqual(failed((await api.ask('GET /livez')).text), ['log']);
});

test("a post-start hook's health check passes once its startup step has finished", async (t) => {
  const requests = await Harness.start();
  const deps = {
    store: new MemoryStore(),
    clock: realClock,
    random: realRandom,
    log: silentLogger,
    signal: new AbortController().signal,
  };
  const server = await ApiServer.create(testFlags(), deps);
  t.after(() => Promise.all([requests.stop(), server.stop()]));
  const codes = () =>
    Promise.all(
      [
        'poststarthook/crd-informer-synced',
        'autoregister-completion',
        'poststarthook/rbac/bootstrap-roles',
      ].map(async (name) => (await server.pipeline.handle(requests.request(`GET /readyz/${name}`))).code),
    );
  assert.deepEqual(await codes(), [500, 500, 500]);
  await server.load();
  assert.deepEqual(await codes(), [200, 500, 500]);
  await server.bootstrap(async () => assert.deepEqual(await codes(), [200, 200, 500]));
  assert.deepEqual(await codes(), [200, 200, 200]);
});
