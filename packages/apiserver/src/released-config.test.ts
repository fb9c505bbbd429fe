import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { ApiServer, type ApiServerConfig } from './index.ts';
import { MemoryStore } from './testing/memory-store.ts';

const { privateKey, publicKey } = generateKeyPairSync('ec', {
  namedCurve: 'P-256',
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});

const OF_944ECD7 = {
  advertiseAddress: '10.0.0.1',
  securePort: 6443,
  issuer: 'https://issuer.test',
  audiences: ['https://issuer.test'],
  serviceClusterIpRange: '10.97.0.0/24',
  serviceNodePortRange: '30000-30009',
  signingKey: privateKey,
  publicKeys: [publicKey],
  tokenSecondsMax: 0,
  tokenFile: 'admin,admin,1,system:masters\nuser,user,2\n',
  kubelet: { ca: undefined, cert: undefined, key: undefined },
  notReadyTolerationSeconds: 300,
  unreachableTolerationSeconds: 300,
  eventTtlMs: 3_600_000,
  compactionIntervalMs: 0,
};

async function start(t: TestContext, config: ApiServerConfig) {
  const server = new ApiServer(config, {
    store: new MemoryStore(),
    clock: realClock,
    random: realRandom,
    log: silentLogger,
  });
  const { pipeline } = server;
  t.after(() => server.stop());
  await server.load();
  await server.bootstrap();
  const get = async (path: string, token?: string) => {
    const response = await pipeline.handle({
      method: 'GET',
      path,
      query: new URLSearchParams(),
      signal: new AbortController().signal,
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
      valuesOf: () => [],
      body: () => Promise.resolve(new Uint8Array()),
      peer: { address: 'test:1', certificate: 'none' },
    });
    return response.code;
  };
  return { server, get };
}

test('the ApiServer constructor still accepts a configuration object in the original format', async (t) => {
  const { server, get } = await start(t, OF_944ECD7);
  assert.deepEqual([server.isBootstrapped, server.isStopping], [true, false]);
  const path = '/api/v1/namespaces/default/services/kubernetes';
  assert.deepEqual(
    [await get(path, 'admin'), await get(path, 'user'), await get(path, 'wrong')],
    [200, 403, 401],
  );
  assert.equal(await get('/apis/networking.k8s.io/v1/ipaddresses/10.97.0.1', 'admin'), 200);
});

test('ApiServer applies the security settings passed to its constructor, and they can be changed at run time', async (t) => {
  const { server, get } = await start(t, {
    ...OF_944ECD7,
    runtimeConfig: ['batch/v1=false'],
    security: {
      bootstrapTokens: true,
      jwtIssuers: [],
      anonymous: { enabled: false },
      requestsMax: 600,
      tokenWebhook: undefined,
      requestHeader: undefined,
      abacPolicy: undefined,
      audit: undefined,
      authorizers: [{ type: 'AlwaysAllow' }],
    },
  });
  const path = '/api/v1/namespaces';
  assert.deepEqual(
    [await get(path, 'user'), await get(path), await get('/apis/batch/v1', 'user')],
    [200, 401, 404],
  );
  server.useAuthentication({ jwtIssuers: [], anonymous: { enabled: true } });
  assert.equal(await get(path), 200);
  server.useAuthorizers([{ type: 'AlwaysDeny' }]);
  assert.equal(await get(path, 'user'), 403);
});
