import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { realClock, seededRandom, silentLogger as log } from '@kubelab/component-base';
import { answer } from './core/query.ts';
import { startHostRelay } from './host-relay.ts';
import { DnsListener } from './server.ts';

/**
 * Starts a name server on loopback that answers every query with `data`, and returns its line for
 * resolv.conf.
 */
async function nameServer(t: TestContext, data: string): Promise<string> {
  const server = new DnsListener({
    address: '127.0.0.1',
    port: 0,
    log,
    resolve: ({ name }) => Promise.resolve(answer([{ name, type: 'A', ttl: 0, data }])),
  });
  await server.start();
  t.after(() => server.stop());
  return `nameserver 127.0.0.1:${server.port}\n`;
}

test("each query goes to the host's current name server, and fails while the host has none", async (t) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-relay-'));
  const resolvConf = join(folder.path, 'resolv.conf');
  const deps = { clock: realClock, random: seededRandom(1), log };
  const relay = await startHostRelay({ ...deps, address: '127.0.0.1', port: 0, resolvConf });
  t.after(() => relay.stop());
  const lookUp = () => {
    const resolver = new Resolver({ timeout: 20_000, tries: 1 });
    resolver.setServers([`127.0.0.1:${relay.port}`]);
    return resolver.resolve4('registry.test');
  };

  await writeFile(resolvConf, await nameServer(t, '192.0.2.1'));
  assert.deepEqual(await lookUp(), ['192.0.2.1']);

  await writeFile(resolvConf, '');
  await assert.rejects(lookUp(), { code: 'ESERVFAIL' });

  await writeFile(resolvConf, await nameServer(t, '192.0.2.2'));
  assert.deepEqual(await lookUp(), ['192.0.2.2']);
});
