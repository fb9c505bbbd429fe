import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resources } from '@kubelab/api/server';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from '../../testing/harness.ts';
import { MemoryStore } from '../../testing/memory-store.ts';
import { parseEncryptionConfig } from './config.ts';
import { EncryptedStore } from './encrypted-store.ts';
import { ValueTransformer } from './transformer.ts';

const secretOf = (letter: string) => Buffer.from(letter.repeat(32)).toString('base64');
const keyed = (type: string, ...keys: [name: string, letter: string][]) => ({
  [type]: { keys: keys.map(([name, letter]) => ({ name, secret: secretOf(letter) })) },
});
const configOf = (providers: object[], names = ['secrets']) =>
  JSON.stringify({
    kind: 'EncryptionConfiguration',
    apiVersion: 'apiserver.config.k8s.io/v1',
    resources: [{ resources: names, providers }],
  });

const SECRETS = '/api/v1/namespaces/default/secrets';
const KEY = '/registry/secrets/default/s';

async function serverWith(memory: MemoryStore, providers: object[]): Promise<Harness> {
  const transformer = new ValueTransformer(parseEncryptionConfig(configOf(providers)), resources);
  return Harness.start({ store: new EncryptedStore(memory, transformer), memory });
}

const storedText = async (memory: MemoryStore): Promise<string> => {
  const { kvs } = await memory.range({ key: KEY });
  return Buffer.from(kvs[0]?.value ?? []).toString('latin1');
};

for (const type of ['aescbc', 'aesgcm', 'secretbox']) {
  test(`${type}: Secrets are encrypted in etcd, and are re-encrypted with a new key when they are next written`, async () => {
    const memory = new MemoryStore();
    const first = await serverWith(memory, [keyed(type, ['one', 'a']), { identity: {} }]);
    const data = { password: Buffer.from('hunter2').toString('base64') };
    await first.make(SECRETS, { metadata: { name: 's' }, data });
    await first.make('/api/v1/namespaces/default/configmaps', { metadata: { name: 'plain' } });
    const text = await storedText(memory);
    assert.ok(text.startsWith(`k8s:enc:${type}:v1:one:`));
    assert.doesNotMatch(text, /password/);

    // Put a new key first: it is used for writing, while the old key still works for reading. Any write of an
    // object, even without changes, re-encrypts it with the new key.
    const second = await serverWith(memory, [keyed(type, ['two', 'b'], ['one', 'a'])]);
    const read = await second.ask(`GET ${SECRETS}/s`);
    assert.deepEqual(read.json.data, data);
    await second.ask(`PUT ${SECRETS}/s`, { body: read.json });
    assert.ok((await storedText(memory)).startsWith(`k8s:enc:${type}:v1:two:`));
    await Promise.all([first.stop(), second.stop()]);
  });

  test(`${type}: with a missing or wrong key, a value cannot be read, listed or overwritten`, async () => {
    const memory = new MemoryStore();
    const owner = await serverWith(memory, [keyed(type, ['one', 'a'])]);
    await owner.make(SECRETS, { metadata: { name: 's' }, data: { a: 'Yg==' } });
    await owner.stop();
    const before = await storedText(memory);
    for (const [providers, why] of [
      [[{ identity: {} }], new RegExp(`no key "one" of provider ${type} is configured`)],
      [
        [keyed(type, ['one', 'z'])],
        new RegExp(`key "one" of provider ${type} is not the key that it was encrypted with`),
      ],
    ] as const) {
      const other = await serverWith(memory, [...providers]);
      const tries = [
        other.ask(`GET ${SECRETS}/s`),
        other.ask(`GET ${SECRETS}`),
        other.ask('GET /api/v1/secrets?limit=1'),
        other.ask(`PUT ${SECRETS}/s`, { body: { metadata: { name: 's' }, data: { a: 'Yw==' } } }),
        other.ask(`PATCH ${SECRETS}/s`, { body: { data: null }, type: 'application/merge-patch+json' }),
        other.ask(`DELETE ${SECRETS}/s`),
      ];
      for (const answer of await Promise.all(tries)) {
        assert.equal(answer.code, 500);
        assert.match(answer.json.message, why);
      }
      assert.equal((await other.ask(`POST ${SECRETS}`, { body: { metadata: { name: 's' } } })).code, 409);
      assert.equal((await other.ask('GET /api/v1/configmaps')).code, 200, 'other resources are as ever');
      await other.stop();
    }
    assert.equal(await storedText(memory), before);
  });
}

test('adding a decryption key at run time makes the Secrets that were encrypted with it readable', async (t) => {
  const memory = new MemoryStore();
  const owner = await serverWith(memory, [keyed('aesgcm', ['one', 'a'])]);
  await owner.make(SECRETS, { metadata: { name: 's' }, data: { a: 'Yg==' } });
  await owner.stop();
  const transformer = (...providers: object[]) =>
    new ValueTransformer(parseEncryptionConfig(configOf(providers)), resources);
  const store = new EncryptedStore(memory, transformer(keyed('aesgcm', ['two', 'b'])));
  const api = await Harness.start({ store, memory });
  t.after(() => api.stop());
  assert.equal((await api.ask(`GET ${SECRETS}/s`)).code, 500);
  store.useTransformer(transformer(keyed('aesgcm', ['two', 'b'], ['one', 'a'])));
  const read = () => api.ask(`GET ${SECRETS}/s`);
  await eventually('the secret can be read', async () => (await read()).code === 200);
  await api.ask(`PUT ${SECRETS}/s`, { body: (await read()).json });
  assert.ok((await storedText(memory)).startsWith('k8s:enc:aesgcm:v1:two:'));
});

test('the first matching rule applies, and wildcards match groups and resources', () => {
  const rules = parseEncryptionConfig(
    JSON.stringify({
      kind: 'EncryptionConfiguration',
      apiVersion: 'apiserver.config.k8s.io/v1',
      resources: [
        { resources: ['events'], providers: [{ identity: {} }] },
        { resources: ['*.apps'], providers: [keyed('aescbc', ['apps', 'a'])] },
        { resources: ['*.*'], providers: [keyed('aesgcm', ['all', 'b'])] },
      ],
    }),
  );
  const transformer = new ValueTransformer(rules, resources);
  const headOf = (key: string) =>
    Buffer.from(transformer.encrypt(key, Buffer.from('{}')))
      .toString('latin1')
      .slice(0, 22);
  assert.equal(headOf('/registry/events/ns/e'), '{}');
  assert.equal(headOf('/registry/deployments/ns/d'), 'k8s:enc:aescbc:v1:apps');
  assert.equal(headOf('/registry/pods/ns/p'), 'k8s:enc:aesgcm:v1:all:');
  assert.equal(headOf('/registry/example.com/widgets/ns/w'), 'k8s:enc:aesgcm:v1:all:');
  assert.equal(headOf('/registry/ranges/serviceips/10.0.0.1'), '{}');
});

const BAD: [text: string, message: RegExp][] = [
  ['kind: Pod', /expected kind EncryptionConfiguration/],
  [configOf([]), /resources\[0\]\.providers: at least one is required/],
  [configOf([{ rot13: {} }]), /unknown provider "rot13"; supported providers are identity, kms, aescbc/],
  [
    configOf([{ aescbc: { keys: [{ name: 'a', secret: 'YWJj' }] } }]),
    /keys\[0\]\.secret: has 3 bytes; must have 16, 24, 32/,
  ],
  [configOf([{ secretbox: { keys: [{ name: 'a', secret: '#' }] } }]), /secret: must be a base64-encoded key/],
  [configOf([keyed('aescbc', ['a', 'a'], ['a', 'b'])]), /keys\[1\]\.name: duplicate name a/],
  [configOf([{ identity: {} }], ['Secrets!']), /is not a valid resource name/],
];
for (const [text, message] of BAD)
  test(`rejects an invalid file: ${message.source.slice(0, 60)}`, () =>
    assert.throws(() => parseEncryptionConfig(text), message));

test('the older form of the file, EncryptionConfig of v1, gives the same rules', () => {
  const resources = [{ resources: ['secrets'], providers: [{ identity: {} }] }];
  const rulesOf = (kind: string, apiVersion: string) =>
    parseEncryptionConfig(JSON.stringify({ kind, apiVersion, resources }));
  assert.deepEqual(
    rulesOf('EncryptionConfig', 'v1'),
    rulesOf('EncryptionConfiguration', 'apiserver.config.k8s.io/v1'),
  );
  assert.throws(() => rulesOf('EncryptionConfiguration', 'v1'), /expected kind/);
});
