import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ServiceAccount } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { FakeClock } from '@kubelab/component-base/testing';
import type { PodObject } from '../core/types.ts';
import { CredentialProviders } from './credential-providers.ts';

const apiVersion = 'credentialprovider.kubelet.k8s.io/v1';
const answer = JSON.stringify({
  kind: 'CredentialProviderResponse',
  apiVersion,
  cacheKeyType: 'Registry',
  auth: { '*.r.test': { username: 'ada', password: 'right' }, 'docker.io/library': { password: 'hub' } },
});

function setUp(t: TestContext, script: string, more: object = {}, path = 'conf/b.json') {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-providers-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const log = join(folder, 'log');
  mkdirSync(join(folder, 'conf'));
  writeFileSync(join(folder, 'plugin'), `#!/bin/sh\ncat >>"$LOG"\n${script}\n`, { mode: 0o755 });
  const provider = { name: 'plugin', matchImages: ['*.r.test'], defaultCacheDuration: '1h', apiVersion };
  const configure = (file: string, fields: object) => {
    const providers = [{ ...provider, env: [{ name: 'LOG', value: log }], ...fields }];
    const text = JSON.stringify({ kind: 'CredentialProviderConfig', providers });
    writeFileSync(join(folder, 'conf', file), `\uFEFF${text}\r\n`);
  };
  configure('b.json', more);
  const [clock, warnings] = [new FakeClock(), [] as string[]];
  const client = new FakeKubeClient({ clock });
  const tokens = {
    token: async ({ metadata }: PodObject, { audience = '' }) => `${metadata.name}@${audience}`,
  };
  const deps = { client, clock, tokens, facts: { gates: new FeatureGates() } };
  const plugins = new CredentialProviders(join(folder, path), folder, deps);
  const credentials = (image: string, name = 'p', serviceAccountName = '') => {
    const pod = {
      metadata: { name, namespace: 'shop' },
      spec: { serviceAccountName },
    } as unknown as PodObject;
    return plugins.credentials(image, pod, (text) => warnings.push(text));
  };
  const requests = () =>
    readFileSync(log, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  return {
    folder,
    configure,
    clock,
    warnings,
    client,
    credentials,
    requests,
    passwords: async (image: string) => (await credentials(image)).map((one) => one.credentials.password),
    asked: () => requests().map(({ image }) => image),
  };
}

test('a plugin runs only for matching images, and again when its answer has expired', async (t) => {
  const { clock, passwords, asked, warnings } = setUp(t, `echo '${answer}'`);
  assert.deepEqual(await passwords('nginx'), []);
  for (const image of ['eu.r.test/a:1', 'eu.r.test/b:1', 'us.r.test/a:1'])
    assert.deepEqual(await passwords(image), ['right']);
  await clock.advance(3_600_000);
  await passwords('eu.r.test/c:1');
  assert.deepEqual(asked(), ['eu.r.test/a', 'us.r.test/a', 'eu.r.test/c']);
  assert.deepEqual(warnings, []);
});

test('patterns and plugins see the full name of the repository', async (t) => {
  const { passwords, asked } = setUp(t, `echo '${answer}'`, { matchImages: ['docker.io/library'] });
  assert.deepEqual([await passwords('nginx:1'), await passwords('team/app')], [['hub'], []]);
  assert.deepEqual(asked(), ['docker.io/library/nginx']);
});

test('concurrent requests for one image share a process, even if its answer is not cached', async (t) => {
  const { passwords, asked } = setUp(t, `echo '${answer}'`, { defaultCacheDuration: '0s' });
  await passwords('eu.r.test/a:1');

  const all = await Promise.all(Array.from({ length: 10 }, () => passwords('eu.r.test/a:1')));
  assert.deepEqual(all.flat(), Array(10).fill('right'));
  assert.equal(asked().length, 2);
});

test("a folder's JSON and YAML files are merged in order, and must not repeat a provider", async (t) => {
  const { folder, configure, passwords, warnings } = setUp(t, `echo '${answer}'`, {}, 'conf');
  writeFileSync(join(folder, 'first'), `#!/bin/sh\necho '${answer.replace('right', 'first')}'`, {
    mode: 0o755,
  });
  configure('a.yml', { name: 'first' });
  configure('b.json.bak', {});
  mkdirSync(join(folder, 'conf/folder.yaml'));
  configure('c.yaml', {});
  assert.deepEqual(await passwords('eu.r.test/a:1'), []);
  assert.match(warnings.join('\n'), /duplicate provider name "plugin"$/);

  rmSync(join(folder, 'conf/c.yaml'));
  assert.deepEqual(await passwords('eu.r.test/a:1'), ['first', 'right']);
});

const tokenAttributes = { serviceAccountTokenAudience: 'r.test', cacheType: 'ServiceAccount' };

test('for a pod without a service account, only a provider that requires one is skipped', async (t) => {
  const { configure, passwords, warnings } = setUp(t, `echo '${answer}'`, { tokenAttributes }, 'conf');
  configure('a.json', {
    name: 'strict',
    tokenAttributes: { ...tokenAttributes, requireServiceAccount: true },
  });
  assert.deepEqual([await passwords('eu.r.test/a:1'), warnings], [['right'], []]);
});

for (const [cacheType, tokens] of [
  ['ServiceAccount', ['p1@r.test', 'p3@r.test']],
  ['Token', ['p1@r.test', 'p2@r.test', 'p3@r.test']],
] as const)
  test(`a provider gets the pod's token and chosen annotations, and is cached by ${cacheType}`, async (t) => {
    const wanted = { ...tokenAttributes, cacheType, requiredServiceAccountAnnotationKeys: ['role'] };
    const { client, credentials, requests } = setUp(t, `echo '${answer}'`, { tokenAttributes: wanted });
    const account = (name: string, annotations = {}) =>
      client.create(ServiceAccount, { metadata: { name, namespace: 'shop', annotations } });
    const a = await account('a', { role: 'reader', private: 'x' });
    const b = await account('b', { role: 'reader' });
    await account('plain');

    const owners = [];
    for (const [pod, name] of Object.entries({ p1: 'a', p2: 'a', p3: 'b', p4: 'plain' }))
      owners.push(...(await credentials('eu.r.test/a:1', pod, name)).map(({ uid }) => uid));
    assert.deepEqual(
      owners,
      [a, a, b].map(({ metadata }) => metadata.uid),
    );
    assert.deepEqual(
      requests().map(({ serviceAccountToken }) => serviceAccountToken),
      tokens,
    );
    assert.deepEqual(requests()[0].serviceAccountAnnotations, { role: 'reader' });
  });

test('a failed plugin or an invalid file gives a warning that names the cause, but no credentials', async (t) => {
  const cases = [
    ['echo no profile >&2; exit 1', {}, /provider plugin: no profile$/],
    ['echo hunter2', {}, /did not print a CredentialProviderResponse of \S+$/],
    ['', { name: 'absent' }, /provider absent: it failed \(ENOENT\)$/],
    ['', { tokenAttributes: {} }, /serviceAccountTokenAudience is required$/],
    ['', { name: '../plugin' }, /providers\[0\]\.name must be/],
  ] as const;
  for (const [script, more, warning] of cases) {
    const { passwords, warnings } = setUp(t, script, more);
    assert.deepEqual(await passwords('eu.r.test/a:1'), []);
    assert.match(warnings.join('\n'), warning);
  }
});
