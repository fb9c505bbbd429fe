import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import { CredentialProviders } from './credential-providers.ts';

const apiVersion = 'credentialprovider.kubelet.k8s.io/v1';
const answer = JSON.stringify({
  kind: 'CredentialProviderResponse',
  apiVersion,
  cacheKeyType: 'Registry',
  auth: { '*.r.test': { username: 'ada', password: 'right' } },
});

function setUp(t: TestContext, script: string, more: object = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-providers-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [file, log] = [join(folder, 'config.json'), join(folder, 'log')];
  writeFileSync(join(folder, 'plugin'), `#!/bin/sh\ncat >>"$LOG"\n${script}\n`, { mode: 0o755 });
  const provider = { name: 'plugin', matchImages: ['*.r.test'], defaultCacheDuration: '1h', apiVersion };
  const providers = [{ ...provider, env: [{ name: 'LOG', value: log }], ...more }];
  writeFileSync(file, `\uFEFF${JSON.stringify({ kind: 'CredentialProviderConfig', providers })}\r\n`);
  const [clock, warnings] = [new FakeClock(), [] as string[]];
  const plugins = new CredentialProviders(file, folder, clock);
  return {
    clock,
    warnings,
    passwords: async (image: string) =>
      (await plugins.credentials(image, (text) => warnings.push(text))).map(
        (one) => one.credentials.password,
      ),
    asked: () =>
      readFileSync(log, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line).image),
  };
}

test('a plugin runs only for matching images, and again when its answer has expired', async (t) => {
  const { clock, passwords, asked, warnings } = setUp(t, `echo '${answer}'`);
  assert.deepEqual(await passwords('nginx'), []);
  for (const image of ['eu.r.test/a:1', 'eu.r.test/b:1', 'us.r.test/a:1'])
    assert.deepEqual(await passwords(image), ['right']);
  await clock.advance(3_600_000);
  await passwords('eu.r.test/c:1');
  assert.deepEqual(asked(), ['eu.r.test/a:1', 'us.r.test/a:1', 'eu.r.test/c:1']);
  assert.deepEqual(warnings, []);
});

test('a failed plugin or an invalid file gives a warning that names the cause, but no credentials', async (t) => {
  const cases = [
    ['echo no profile >&2; exit 1', {}, /provider plugin: no profile$/],
    ['echo hunter2', {}, /did not print a CredentialProviderResponse of \S+$/],
    ['', { name: 'absent' }, /provider absent: it failed \(ENOENT\)$/],
    ['', { name: '../plugin' }, /providers\[0\]\.name must be/],
    ['', { tokenAttributes: {} }, /tokenAttributes is not supported$/],
  ] as const;
  for (const [script, more, warning] of cases) {
    const { passwords, warnings } = setUp(t, script, more);
    assert.deepEqual(await passwords('eu.r.test/a:1'), []);
    assert.match(warnings.join('\n'), warning);
  }
});
