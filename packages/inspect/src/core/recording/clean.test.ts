import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import fc from 'fast-check';
import { Cleaner, LEFT_OUT } from './clean.ts';

fc.configureGlobal({ seed: 1 });

const VALUE = 'planted-4711';
const base64 = (text: string) => Buffer.from(text).toString('base64');
const pem = (kind: string) => `-----BEGIN ${kind}-----\n${VALUE}\n-----END ${kind}-----\n`;
const secret = (data: object, rest = {}) => ({ kind: 'Secret', metadata: { name: 's' }, data, ...rest });
const applied = (object: object) => ({
  annotations: { 'last-applied-configuration': `${JSON.stringify(object)}\n` },
});

suite('cleaning', () => {
  const cases: Record<string, unknown> = {
    'the data of a Secret': secret({ a: base64(VALUE) }),
    'the last applied form of a Secret': applied({ kind: 'Secret', stringData: { a: VALUE } }),
    'a Secret inside another object': { spec: { objects: [secret({ a: base64(VALUE) })] } },
    "a Secret's manifest in a text": `apiVersion: v1\nkind: Secret\nstringData:\n  a: ${VALUE}\n`,
    'a private key': `before\n${pem('EC PRIVATE KEY')}after`,
    'a private key that is cut off': pem('PRIVATE KEY').slice(0, 45),
    'a private key in base64': { binaryData: { a: base64(pem('RSA PRIVATE KEY')) } },
    'a private key in the last applied form': applied({ data: { a: pem('OPENSSH PRIVATE KEY') } }),
    'a JSON Web Token': `use eyJhbGciOiJub25lIn0.e30.${VALUE} here`,
    "a kubeconfig's token": `users:\n- user:\n    token: ${VALUE}\r\n`,
    "a kubeconfig's key": `users:\n- user:\n    client-key-data: ${base64(VALUE)}\n`,
    'a kubeconfig as JSON': JSON.stringify({ users: [{ user: { token: VALUE } }] }),
    'a block of YAML': `db:\n  password: |\n    one\n    ${VALUE}\n  port: 1\n`,
    'a line of an INI file': `[default]\naws_secret_access_key = ${VALUE}\n`,
    'a field of a custom resource': { spec: { adminPassword: VALUE } },
    'a variable': {
      env: [
        { name: 'DB_PASSWORD', value: VALUE },
        { name: 'SIGNING_KEY', value: VALUE },
      ],
    },
    'a header': { httpHeaders: [{ name: 'Authorization', value: `Basic ${base64(VALUE)}` }] },
    'a flag': { args: [`--token=${VALUE}`, '--api-key', VALUE, `run --password '${VALUE}'`] },
    'an address': `postgres://app:${VALUE}@db/app`,
    'text that is nested very deeply': `${'['.repeat(20_000)}"${VALUE}"${']'.repeat(20_000)}`,
  };
  for (const [what, value] of Object.entries(cases))
    test(`REC-1 ${what} is left out`, () => {
      const text = JSON.stringify(new Cleaner([]).clean(value));
      assert.ok(text.includes(LEFT_OUT) && !text.includes(VALUE) && !text.includes(base64(VALUE)), text);
    });

  test("REC-1 a Secret's value is left out wherever it was copied to", () => {
    const cleaner = new Cleaner([secret({ a: base64(`${VALUE}\n`) })]);
    const copies = [
      `got ${VALUE}, twice ${VALUE}`,
      base64(`x${VALUE}`),
      `is ${base64(`${VALUE}\n`)}`,
      `{"${VALUE}":1}`,
    ];
    assert.deepEqual(cleaner.clean(copies), [
      `got ${LEFT_OUT}, twice ${LEFT_OUT}`,
      LEFT_OUT,
      `is ${LEFT_OUT}`,
      `{"${LEFT_OUT}":1}`,
    ]);
  });

  test('what is no secret stays as it is', () => {
    const pod = {
      metadata: { name: 'postgresql', ...applied({ a: 1 }) },
      spec: {
        automountServiceAccountToken: true,
        tolerations: [{ key: 'a', value: 'b' }],
        volumes: [{ secret: { secretName: 'login' } }],
        env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'login', key: 'password' } } }],
      },
      status: [
        'failed to fetch token: secret "login" not found',
        pem('CERTIFICATE'),
        'system:bootstrappers:x',
        'https://a:443/b@c',
      ],
    };
    const data = { host: base64('postgresql'), short: base64('login'), ca: base64(pem('CERTIFICATE')) };
    const token = secret(
      { 'auth-extra-groups': base64('system:bootstrappers:x') },
      { type: 'bootstrap.kubernetes.io/token' },
    );
    assert.equal(new Cleaner([pod, secret(data), token]).clean(pod), pod);
    assert.deepEqual(new Cleaner([]).clean(secret({ a: 'eA==' })), secret({ a: LEFT_OUT }));
  });

  test('any JSON can be cleaned, and so can long texts that almost match', () => {
    fc.assert(
      fc.property(
        fc.jsonValue(),
        (value) => void new Cleaner([{ value }]).clean([value, JSON.stringify(value)]),
      ),
    );
    for (const part of [' ', '-', 'eyJ', 'token', '://a:', 'a', '\n', 'kind: Secret ', '--a']) {
      const text = `!${part.repeat(200_000 / part.length)}!`;
      assert.equal(new Cleaner([]).clean(text), text);
    }
  });
});
