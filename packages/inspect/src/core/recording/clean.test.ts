import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { brotliCompressSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { Cleaner, LEFT_OUT } from './clean.ts';

fc.configureGlobal({ seed: 1 });

const VALUE = 'planted-4711';
const base64 = (text: string) => Buffer.from(text).toString('base64');
const pem = (kind: string) => `-----BEGIN ${kind}-----\n${VALUE}\n-----END ${kind}-----\n`;
const secret = (data: object, rest = {}) => ({ kind: 'Secret', metadata: { name: 's' }, data, ...rest });
const CERTIFICATE = `${rootCertificates[0]}\n`;
const knowing = (...values: string[]) => new Cleaner(values.map((value) => secret({ a: base64(value) })));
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
    'a private key in base64 in a command': `echo ${base64(pem('PRIVATE KEY'))} | base64 -d`,
    'flow YAML': `db: {user: app, password: ${VALUE}}`,
    'a quoted key': `db:\n  'password': ${VALUE}\n`,
    'aligned TOML': `user       = "app"\npassword   = "${VALUE}"\n`,
    'an XML element': `<db><password>${VALUE}</password></db>`,
    'an XML property': `<property name="db.password" value="${VALUE}"/>`,
    'a variable in a text': `env:\n- name: DB_PASS\n  value: ${VALUE}\n`,
    'an env file': `DB_PASS=${VALUE}\nSECRET_KEY_BASE=${VALUE}\nexport SIGNING_KEY="${VALUE}"\n`,
    'a Basic header in a command': `curl -H 'Authorization: Basic ${base64(VALUE)}' x`,
    'a password with a slash in a URL': `postgres://app:a/${VALUE}@db/app`,
    'a token in a URL': `git clone https://${VALUE}@example.com/a.git`,
    'a properties file': [`db.user:app\ndb.password:${VALUE}\n`, `api.token:${VALUE}`],
    'a struct as Go prints it': `config {User:app Password:${VALUE}}`,
    'redis.conf': `port 6379\nrequirepass ${VALUE}\n`,
    'aligned YAML and INI': [`password    : ${VALUE}`, `password =${VALUE}`],
    "redis-cli's -a": `redis-cli -h db -a ${VALUE} ping`,
    "MySQL's -p": [`mysqladmin ping -uroot -p${VALUE}`, ['mysql', '-uroot', `-p${VALUE}`]],
    "curl's -u": [`curl -s -u app:${VALUE} x`, ['curl', '-u', `app:${VALUE}`]],
    'a Docker configuration': [
      { auths: { a: { auth: base64(VALUE) } } },
      `config={"auth":"${base64(VALUE)}"}`,
    ],
    "a ConfigMap's binary data": { kind: 'ConfigMap', binaryData: { a: base64(VALUE) } },
    'text that is nested very deeply': `${'['.repeat(20_000)}"${VALUE}"${']'.repeat(20_000)}`,
  };
  for (const [what, value] of Object.entries(cases))
    test(`REC-1 ${what} is redacted from a recording`, () => {
      const text = JSON.stringify(new Cleaner([]).clean(value));
      assert.ok(text.includes(LEFT_OUT) && !text.includes(VALUE) && !text.includes(base64(VALUE)), text);
    });

  test("REC-1 every copy of a Secret's value is redacted", () => {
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

  test('REC-1 only allowlisted fields of a Secret are kept', () => {
    const time = '2020-01-01T00:00:00Z';
    const withText = (text: string, more = {}, entry = {}) => ({
      kind: 'Secret',
      type: 'Opaque',
      data: { pw: text },
      metadata: {
        name: 's',
        labels: { 'app.kubernetes.io/name': 'shop', hash: text },
        annotations: { 'kopf.zalando.org/last-handled-configuration': text },
        managedFields: [{ manager: 'kopf', time, ...entry }],
      },
      ...more,
    });
    const given = withText('eA==', { future: 'x' }, { fieldsV1: { 'f:data': {} } });
    assert.deepEqual(new Cleaner([]).clean(given), withText(LEFT_OUT));
    const reference = { involvedObject: { kind: 'Secret', name: 's', apiVersion: 'v1' } };
    assert.equal(new Cleaner([]).clean(reference), reference);
  });

  test('REC-1 compressed data is removed without being unpacked, in any encoding', () => {
    const text = `${VALUE} ${CERTIFICATE}`;
    const cleaner = new Cleaner([]);
    for (const compress of [gzipSync, deflateSync, zstdCompressSync, brotliCompressSync]) {
      const bytes = compress(text);
      const encoded = bytes.toString('base64');
      const wrapped = encoded.replace(/.{76}(?=.)/g, '$&\n  ');
      const escaped = bytes.toString('hex').replace(/../g, '%$&');
      for (const blob of [
        encoded,
        wrapped,
        base64(encoded),
        bytes.toString('base64url'),
        bytes.toString('hex'),
      ])
        assert.equal(cleaner.clean(`before ${blob} after`), `before ${LEFT_OUT} after`);
      for (const blob of [escaped, bytes.toString()]) assert.ok(cleaner.clean(blob).length < 200);
    }
  });

  test("REC-1 a Secret's value is removed from the copies that deployment tools keep in annotations", () => {
    const copy = JSON.stringify({ data: { a: base64(VALUE) } });
    const annotations = {
      'kopf.zalando.org/last-handled-configuration': copy,
      'kapp.k14s.io/original': copy,
      'objectset.rio.cattle.io/applied': gzipSync(copy).toString('base64').replace(/=+$/, ''),
      'banzaicloud.com/last-applied': base64('PK\x03\x04 and so on'),
    };
    const cleaned = JSON.stringify({ data: { a: LEFT_OUT } });
    assert.deepEqual(Object.values(knowing(VALUE).clean(annotations)), [
      cleaned,
      cleaned,
      LEFT_OUT,
      LEFT_OUT,
    ]);
  });

  test('short Secret values are redacted only as whole words, and not if they match an object or field name', () => {
    const values = ['admin', 'true', 'postgres', 'bob7', 'carol', '4711', 'abc', '20201231', 'replicas'];
    const objects = [{ metadata: { name: 'cluster-admin' } }, { metadata: { name: 'postgresql-0' } }];
    const cleaner = new Cleaner(
      [...objects, ...values.map((a) => secret({ a: base64(a) }))],
      ['readyReplicas', 'replicas'],
    );
    const kept = { replicas: 4711, a: 'admin true postgres abc', b: 'caroline 147110' };
    assert.equal(cleaner.clean(kept), kept);
    assert.deepEqual(cleaner.clean({ carol: 'to:carol, xbob7y', 4711: [20201231, base64('xcaroline')] }), {
      [LEFT_OUT]: [LEFT_OUT, LEFT_OUT],
      [`${LEFT_OUT} 1`]: `to:${LEFT_OUT}, x${LEFT_OUT}y`,
    });
  });

  test('REC-1 partial values and wrapped base64 are redacted from logs, preserving lines and timestamps', () => {
    const cleaner = knowing('first line\r\n  second line\n', 'DB_PASSWORD=inner-part\nPORT=1', VALUE);
    const wrapped = base64(`${'-'.repeat(50)}${VALUE}`).split(/(?<=^.{76})/);
    const logOf = (...lines: string[]) => lines.map((line) => `2020-01-01T00:00:00.5Z ${line}\n`).join('');
    assert.equal(
      cleaner.cleanLog(
        logOf('got second line', 'täst inner-part', ...wrapped, `{"a":"x\\n${base64(VALUE)}"}`),
      ),
      logOf(`got ${LEFT_OUT}`, `täst ${LEFT_OUT}`, LEFT_OUT, LEFT_OUT, `{"a":"x${LEFT_OUT}"}`),
    );
  });

  test('REC-1 a secret split by ANSI escape sequences is redacted, and the other colours in the line are preserved', () => {
    const cleaner = knowing(VALUE);
    for (const code of [
      '\x1b[01;31m\x1b[K',
      '\x1b(B\x1b[m',
      '\x9b1m',
      '\x1b]8;;http://a\x1b\\',
      '\\u001b[0m',
    ]) {
      const line = `\x1b[32mgot\x1b[0m ${VALUE.replace('-', `-${code}`)} here`;
      assert.equal(cleaner.clean(line), `\x1b[32mgot\x1b[0m ${LEFT_OUT} here`, JSON.stringify(code));
    }
  });

  test('REC-1 a hex dump of a secret is redacted, including its ASCII column, and other hex dumps are unchanged', () => {
    const dumps = [
      // Sample output of `xxd`, `hexdump -C`, `hexdump` and `od -tx1`.
      [
        '00000000: 6865 7265 2069 7320 6974 3a20 706c 616e  here is it: plan',
        '00000010: 7465 642d 3437 3131                      ted-4711',
      ],
      [
        '00000000  68 65 72 65 20 69 73 20  69 74 3a 20 70 6c 61 6e  |here is it: plan|',
        '00000010  74 65 64 2d 34 37 31 31                           |ted-4711|',
      ],
      ['0000000 6568 6572 6920 2073 7469 203a 6c70 6e61', '0000010 6574 2d64 3734 3131'],
      ['0000000 68 65 72 65 20 69 73 20 69 74 3a 20 70 6c 61 6e', '0000020 74 65 64 2d 34 37 31 31'],
    ];
    for (const lines of dumps) {
      const log = `before\n${lines.join('\n')}\nafter`;
      assert.equal(knowing(VALUE).cleanLog(log), `before\n${LEFT_OUT}\n${LEFT_OUT}\nafter`);
      assert.equal(knowing('another value').cleanLog(log), log);
      for (const text of [JSON.stringify({ log }), lines.map((line) => `DEBUG ${line}`).join('\r\n')])
        assert.doesNotMatch(knowing(VALUE).cleanLog(text), /0000|plan|4711/);
    }
  });

  test('REC-1 a value that YAML has folded is removed', () => {
    const cleaner = knowing('correct horse battery');
    for (const folded of [
      'correct horse\n  battery',
      'correct\r\n  horse\r\n  battery',
      'correct horse\\\n  \\ bat\\\n  tery',
    ]) {
      const yaml = `a: "so ${folded}"\nb: 1`;
      assert.equal(cleaner.clean(yaml), `a: "so ${LEFT_OUT}"\nb: 1`);
      for (const text of [JSON.stringify(yaml), base64(yaml)])
        assert.match(cleaner.cleanLog(text), /^(?!.*horse).*\(left out\)/);
    }
  });

  test('redaction leaves non-secret data unchanged, such as certificates, digests and references to Secrets', () => {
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
        CERTIFICATE,
        base64(CERTIFICATE),
        'requiredDuringSchedulingIgnoredDuringExecution IPv6DualStackNoUpgrade KUBE-SVC-NPX46M4PTMTKRN6Y',
        '/var/lib/kubelet/pods/0b9f6c1e-52d4-4c0a-9d0e-3f1a2b3c4d5e/volumes/kubernetes.io~secret',
        `sha256:${'9f86d081884c7d65'.repeat(4)}`,
        'curl -s https://a/b; mkdir -p /data; date +%d%b; echo "a\\tb"',
        'system:bootstrappers:x',
        'secret://store/name',
        'https://a:443/b@c https://a:443?b=c@d',
        `oci://web:1.2@sha256:${'9f86d081884c7d65'.repeat(4)}`,
      ],
    };
    const data = { host: base64('postgresql'), short: base64('log'), ca: base64(CERTIFICATE) };
    const token = secret(
      { 'auth-extra-groups': base64('system:bootstrappers:x') },
      { type: 'bootstrap.kubernetes.io/token' },
    );
    assert.equal(new Cleaner([pod, secret(data), token]).clean(pod), pod);
    assert.deepEqual(new Cleaner([]).clean(secret({ a: 'eA==' })), secret({ a: LEFT_OUT }));
  });

  test('redaction does not throw or hang on arbitrary JSON or on long texts that resemble secrets', async () => {
    await fc.assert(
      fc.property(
        fc.jsonValue(),
        (value) => void new Cleaner([{ value }]).clean([value, JSON.stringify(value)]),
      ),
    );
    const parts = [
      ' ',
      '-',
      'eyJ',
      'token',
      '://a:',
      'a',
      '\n',
      'kind: Secret ',
      '--a',
      '1 ',
      '\\',
      '%25',
      'curl ',
      '<token>',
      'password:',
      '\n ',
      '000000 ',
      '00000000: 00\n',
    ];
    const cleaner = knowing(VALUE);
    for (const part of parts)
      assert.ok(!cleaner.clean(`!${part.repeat(100_000 / part.length)}!${VALUE}`).includes(VALUE), part);
  });

  test('REC-1 thousands of values with a common prefix are removed from a long log', () => {
    const values = Array.from({ length: 5000 }, (_, index) => `the-same-beginning-${index}!`);
    const logOf = (words: string[]) =>
      words.map((word) => `request failed with ${word}\n`.repeat(5)).join('');
    assert.ok(knowing(...values).cleanLog(logOf(values)) === logOf(values.map(() => LEFT_OUT)));
  });
});
