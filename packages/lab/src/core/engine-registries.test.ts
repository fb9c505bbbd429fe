import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { mergeRegistries, registriesOfEngine } from './engine-registries.ts';

suite("registry settings of the host's container engine", () => {
  test("nodes inherit the engine's mirrors, insecure registries and proxy", () => {
    const info = {
      HttpProxy: '',
      HttpsProxy: 'http://proxy.example:3128',
      NoProxy: '.example',
      RegistryConfig: {
        Mirrors: ['https://mirror.example/'],
        InsecureRegistryCIDRs: ['127.0.0.0/8', '::1/128', '10.1.0.0/16'],
        IndexConfigs: { 'docker.io': { Secure: true }, 'registry.example:5000': { Secure: false } },
      },
    };
    assert.deepEqual(registriesOfEngine(info), {
      mirrors: ['https://mirror.example/'],
      insecure: ['registry.example:5000', '10.1.0.0/16'],
      httpProxy: undefined,
      httpsProxy: 'http://proxy.example:3128',
      noProxy: ['.example'],
    });
  });

  test("ignores Docker Desktop's built-in proxy, and proxies whose credentials the engine masks", () => {
    const { httpProxy, httpsProxy, insecure } = registriesOfEngine({
      HttpProxy: 'http.docker.internal:3128',
      HttpsProxy: 'http://xxxxx:xxxxx@proxy.example:3128',
      RegistryConfig: { IndexConfigs: { 'hubproxy.docker.internal:5555': { Secure: false } } },
    });
    assert.deepEqual([httpProxy, httpsProxy, insecure], [undefined, undefined, []]);
  });

  test("the lab's proxy takes precedence over the machine's, and mirrors are merged", () => {
    const merged = mergeRegistries([
      { mirrors: ['a'], noProxy: ['unused'] },
      { httpsProxy: 'shell', noProxy: ['x'] },
      { httpProxy: 'engine', mirrors: ['b', 'a'] },
    ]);
    const proxies = { httpProxy: undefined, httpsProxy: 'shell', noProxy: ['x'] };
    assert.deepEqual(merged, { mirrors: ['a', 'b'], insecure: [], ...proxies });
  });
});
