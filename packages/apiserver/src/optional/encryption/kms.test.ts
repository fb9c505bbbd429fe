import assert from 'node:assert/strict';
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { resources } from '@kubelab/api/server';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { GrpcServer, loadProto } from '@kubelab/rpc';
import { Harness } from '../../testing/harness.ts';
import { MemoryStore } from '../../testing/memory-store.ts';
import { parseEncryptionConfig } from './config.ts';
import { EncryptedStore } from './encrypted-store.ts';
import { KmsProvider } from './kms.ts';
import { ValueTransformer } from './transformer.ts';

const SECRETS = '/api/v1/namespaces/default/secrets';

/** A fake KMS plugin. */
class Plugin {
  keyId = 'key-1';
  health = 'ok';
  losesKeys = false;
  readonly calls: string[] = [];
  readonly #keys = new Map<string, Buffer>();
  readonly #server = new GrpcServer();
  #listener: Server | undefined;

  constructor() {
    this.#server.addService(loadProto('kms').service('v2.KeyManagementService'), {
      unary: {
        Status: () => ({ version: 'v2', healthz: this.health, keyId: this.keyId }),
        Encrypt: ({ plaintext }: { plaintext: Uint8Array }) => {
          this.calls.push('Encrypt');
          const iv = randomBytes(16);
          const cipher = createCipheriv('aes-256-ctr', this.#key(this.keyId), iv);
          return {
            ciphertext: Buffer.concat(this.losesKeys ? [] : [iv, cipher.update(plaintext)]),
            keyId: this.keyId,
            annotations: {},
          };
        },
        Decrypt: ({ ciphertext, keyId }: { ciphertext: Uint8Array; keyId: string }) => {
          this.calls.push('Decrypt');
          const decipher = createDecipheriv('aes-256-ctr', this.#key(keyId), ciphertext.subarray(0, 16));
          return { plaintext: decipher.update(ciphertext.subarray(16)) };
        },
      },
    });
  }

  async listen(socket: string): Promise<void> {
    const listener = createServer((connection) => this.#server.serve(connection));
    this.#listener = listener;
    await new Promise<void>((resolve) => listener.listen(socket, resolve));
  }

  async close(): Promise<void> {
    this.#listener?.close();
    await this.#server.stop(0);
  }

  #key(id: string): Buffer {
    const known = this.#keys.get(id) ?? randomBytes(32);
    this.#keys.set(id, known);
    return known;
  }
}

suite('the kms provider', () => {
  let folder: string;
  let plugin: Plugin;
  let endpoint: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-kms-'));
    endpoint = `unix://${join(folder, 'kms.sock')}`;
    plugin = new Plugin();
    await plugin.listen(join(folder, 'kms.sock'));
  });
  after(async () => {
    await plugin.close();
    await rm(folder, { recursive: true, force: true });
  });

  const rules = (at = endpoint) =>
    parseEncryptionConfig(
      JSON.stringify({
        kind: 'EncryptionConfiguration',
        apiVersion: 'apiserver.config.k8s.io/v1',
        resources: [
          {
            resources: ['secrets'],
            providers: [{ kms: { apiVersion: 'v2', name: 'vault', endpoint: at, timeout: '2s' } }],
          },
        ],
      }),
    );

  async function serverWith(memory: MemoryStore, at = endpoint) {
    const deps = { clock: realClock, random: realRandom, log: silentLogger };
    const kms = new KmsProvider({ name: 'vault', endpoint: at, timeoutMs: 2000 }, deps);
    await kms.start();
    const transformer = new ValueTransformer(rules(at), resources, new Map([['vault', kms]]));
    const api = await Harness.start({ store: new EncryptedStore(memory, transformer, () => [kms]), memory });
    return {
      api,
      stop: async () => {
        await api.stop();
        kms.close();
      },
    };
  }
  const stored = async (memory: MemoryStore, name: string) => {
    const { kvs } = await memory.range({ key: `/registry/secrets/default/${name}` });
    return Buffer.from(kvs[0]?.value ?? []).toString('latin1');
  };

  test('KMS-encrypted Secrets are readable by other API servers, which call the plugin to decrypt the keys', async () => {
    const memory = new MemoryStore();
    const first = await serverWith(memory);
    for (const name of ['a', 'b', 'c'])
      await first.api.make(SECRETS, { metadata: { name }, data: { password: 'aHVudGVyMg==' } });
    await first.stop();
    const text = await stored(memory, 'a');
    assert.ok(text.startsWith('k8s:enc:kms:v2:vault:'), text.slice(0, 40));
    assert.doesNotMatch(text, /password/);

    plugin.calls.length = 0;
    const second = await serverWith(memory);
    assert.equal((await second.api.ask(`GET ${SECRETS}/b`)).json.data.password, 'aHVudGVyMg==');
    assert.equal((await second.api.ask(`GET ${SECRETS}`)).json.items.length, 3);
    assert.ok(plugin.calls.filter((rpc) => rpc === 'Decrypt').length <= 3, plugin.calls.join());

    // An object that another server wrote arrives through the watch. The receiving server must first ask the
    // KMS plugin to decrypt that object's encryption key.
    const third = await serverWith(memory);
    await third.api.make(SECRETS, { metadata: { name: 'd' }, data: { a: 'Yg==' } });
    await eventually(
      'the watch delivers',
      async () => (await second.api.ask(`GET ${SECRETS}/d`)).code === 200,
    );
    await Promise.all([second.stop(), third.stop()]);
  });

  test('after the plugin rotates its key, writes use the new key', async () => {
    const memory = new MemoryStore();
    const old = await serverWith(memory);
    await old.api.make(SECRETS, { metadata: { name: 'a' }, data: { a: 'Yg==' } });
    await old.stop();
    plugin.keyId = 'key-2';
    const { api, stop } = await serverWith(memory);
    const { json } = await api.ask(`GET ${SECRETS}/a`);
    assert.match(await stored(memory, 'a'), /key-1/);
    await api.ask(`PUT ${SECRETS}/a`, { body: json });
    assert.match(await stored(memory, 'a'), /key-2/);
    await stop();
  });

  test('no Secret is stored under a key that the plugin has not encrypted, because it could never be read again', async (t) => {
    t.mock.property(plugin, 'losesKeys', true);
    const memory = new MemoryStore();
    const { api, stop } = await serverWith(memory);
    t.after(stop);
    await api.ask(`POST ${SECRETS}`, { body: { metadata: { name: 'a' } } });
    assert.equal(await stored(memory, 'a'), '');
  });

  test('if the KMS plugin is unreachable, the health check fails and Secrets cannot be written', async () => {
    const { api, stop } = await serverWith(new MemoryStore(), `unix://${join(folder, 'nobody.sock')}`);
    const refused = await api.ask(`POST ${SECRETS}`, { body: { metadata: { name: 'a' } } });
    assert.ok(refused.code === 503 || refused.code === 504, refused.text);
    assert.match((await api.ask('GET /readyz?verbose')).text, /\[-\]kms-providers failed: reason withheld/);
    const { text } = await api.ask('GET /healthz/kms-providers');
    assert.match(text, /^internal server error: kms-provider-0: .*rpc error: code = Unavailable desc = /);
    assert.doesNotMatch((await api.ask('GET /livez?verbose')).text, /kms-providers/);
    await api.make('/api/v1/namespaces/default/configmaps', { metadata: { name: 'plain' } });
    await stop();
  });

  test("an invalid kms provider in an EncryptionConfiguration is rejected with the field's path", () => {
    for (const [kms, why] of [
      [{ name: 'a', endpoint: 'unix:///a' }, /kms\.apiVersion: unsupported value "v1"/],
      [{ apiVersion: 'v2', name: 'a:b', endpoint: 'unix:///a' }, /kms\.name/],
      [{ apiVersion: 'v2', name: 'a', endpoint: 'https://a' }, /kms\.endpoint/],
      [{ apiVersion: 'v2', name: 'a', endpoint: 'unix:///a', timeout: '-1s' }, /kms\.timeout/],
      [{ apiVersion: 'v2', name: 'a', endpoint: 'unix:///a', cachesize: 5 }, /unknown field .*cachesize/],
    ] as const) {
      const file = {
        kind: 'EncryptionConfiguration',
        apiVersion: 'apiserver.config.k8s.io/v1',
        resources: [{ resources: ['secrets'], providers: [{ kms }] }],
      };
      assert.throws(() => parseEncryptionConfig(JSON.stringify(file)), why);
    }
  });
});
