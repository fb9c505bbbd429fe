import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registriesConfig } from './crio.ts';

test("CRI-O skips TLS only for kubelab's own registries and those that the user marks as insecure", () => {
  const settings = {
    insecureRegistries: ['localhost:5000', 'hub.example:80', '10.0.0.0/8'],
    registryMirrors: ['https://mirror.example/hub/', 'http://near.example'],
  };
  assert.deepEqual(
    registriesConfig(settings, ['localhost:5000'])
      .trim()
      .split('\n\n')
      .map((table) => table.replaceAll('\n', ' ')),
    [
      'unqualified-search-registries = ["docker.io"]',
      '[[registry]] location = "127.0.0.1:10260" insecure = true',
      '[[registry]] location = "localhost:5000" insecure = true',
      '[[registry]] location = "hub.example:80" insecure = true',
      '[[registry]] location = "docker.io" insecure = false',
      '[[registry.mirror]] location = "mirror.example/hub" insecure = false',
      '[[registry.mirror]] location = "near.example" insecure = true',
    ],
  );
});
