import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAuthority } from '@kubelab/pki';
import { nodeRegistries } from '../core/engine-registries.ts';
import { hasProxy } from '../core/proxies.ts';
import { readClientProxies, readRegistryAuthorities } from './engine-config.ts';

test("nodes use the Docker client's proxy settings if the engine's proxy is unusable for them", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-docker-'));
  t.after(() => rm(folder, { recursive: true }));
  const read = async (config: unknown, env = {}) => {
    await writeFile(join(folder, 'config.json'), `\uFEFF${JSON.stringify(config)}`);
    return readClientProxies({ DOCKER_CONFIG: folder, ...env });
  };
  const proxies = {
    default: { httpsProxy: 'http://a:1', noProxy: '.x, .y' },
    'tcp://other': { httpsProxy: 'http://b:1' },
  };
  const client = await read({ proxies });
  for (const HttpsProxy of ['http://127.0.0.1:3128', 'http://xxxxx:xxxxx@proxy']) {
    const { httpsProxy, noProxy } = nodeRegistries({}, { client }, { HttpsProxy });
    assert.deepEqual([httpsProxy, noProxy], ['http://a:1', ['.x', '.y']]);
  }
  assert.equal((await read({ proxies }, { DOCKER_HOST: 'tcp://other' })).httpsProxy, 'http://b:1');
  for (const odd of [null, { proxies: null }, { proxies: { default: { httpsProxy: 1 } } }])
    assert.equal(hasProxy(await read(odd)), false);
});

test("nodes get the CAs in the engine's certs.d, but no client certificates or keys", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-docker-'));
  t.after(() => rm(folder, { recursive: true }));
  const [company, client] = [
    await createAuthority('company', Date.now()),
    await createAuthority('ada', Date.now()),
  ];
  const registry = join(folder, 'certs.d/registry.test:5000');
  await mkdir(registry, { recursive: true });
  const files = {
    'ca.crt': company.key + company.cert,
    'empty.crt': '',
    'ada.cert': client.cert,
    'ada.key': client.key,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(registry, name), text);
  await symlink('missing', join(registry, 'dangling.crt'));

  assert.deepEqual(await readRegistryAuthorities([folder, folder, join(folder, 'missing')]), [company.cert]);
});
