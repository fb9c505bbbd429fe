import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { Cleaner, LEFT_OUT } from '../clean.ts';

type Value = string | Buffer;

/**
 * An ordinary word counts as a credential only in certain positions within a value. A random-looking word
 * counts in any position.
 */
const WORD = 'hunterseven';
const GENERATED = 'Xk29vLq8Zr4m';
const base64 = (value: Value) => Buffer.from(value).toString('base64');
const knowing = (...values: Value[]) =>
  new Cleaner(values.map((value) => ({ kind: 'Secret', data: { a: base64(value) } })));

const CASES: Record<string, readonly [value: Value, printed: string]> = {
  "a Docker configuration's auth": [JSON.stringify({ auths: { a: { auth: base64(`me:${WORD}`) } } }), WORD],
  'an escaped password in JSON': [String.raw`{"password":"a\"b\u003cc"}`, 'a"b<c'],
  "a kubeconfig's token": [`users:\n- name: a\n  user:\n    token: ${WORD}\n`, WORD],
  'a password before a comment': [`password: "${WORD}" # production\n`, WORD],
  "a URL's password": [`redis://:${WORD}@db`, WORD],
  "a URL's escaped password": ['postgres://app:p%40ss%2Fword@db/app', 'p@ss/word'],
  'a password in a list of URLs': [`amqp://app:${WORD}@a,amqp://app:other@b`, WORD],
  "the password for Go's MySQL driver": [`app:${WORD}@tcp(db:3306)/app`, WORD],
  'the password of an ADO.NET connection': [`Server=db;Password=${WORD};User Id=app`, WORD],
  'the password of an ODBC connection': [`Server=db;Pwd=${WORD};Uid=app`, WORD],
  'a generated word in .pgpass': [`db:5432:app:app:${GENERATED}`, GENERATED],
  'a generated word in JSON': [`{"license":"${GENERATED}"}`, GENERATED],
  'a generated word without digits': ['LICENSE=XkTqvLqRZrWm\nA=1', 'XkTqvLqRZrWm'],
  'the beginning of a generated value': [`${GENERATED}0123456789`, GENERATED],
  'the end of a generated value': [`0123456789${GENERATED}`, GENERATED],
  'a value after a byte order mark': [`\ufeff${WORD}`, WORD],
  'a value before a null byte': [`${WORD}\0`, WORD],
  'a value in UTF-16': [Buffer.from('\ufeffpäss€😀\r\n', 'utf16le'), 'päss€😀'],
  'a value in big-endian UTF-16 without a mark': [Buffer.from(WORD, 'utf16le').swap16(), WORD],
  'a value in Latin-1': [Buffer.from('paßwort', 'latin1'), 'paßwort'],
  'a value in Latin-1 that was read as UTF-8': [Buffer.from('paßwort', 'latin1'), 'pa\ufffdwort'],
};

for (const [what, [value, printed]] of Object.entries(CASES))
  test(`${what} is redacted even if it is logged without the rest of the Secret value`, () => {
    assert.equal(knowing().cleanLog(`got ${printed} here`), `got ${printed} here`);
    assert.equal(knowing(value).cleanLog(`got ${printed} here`), `got ${LEFT_OUT} here`);
  });

test('ordinary words in a log line are not redacted just because they also occur in a Secret value', () => {
  const value = 'url: postgres://db.production.svc:5432/warehouse\nresolveTimeout: 2020-01-01T10:00:00Z\n';
  const text = 'production warehouse on 5432 has a resolveTimeout since 2020-01-01T10:30:00Z';
  assert.equal(knowing(value).clean(text), text);
});

test('a certificate is not redacted, even if part of it (the public key) also appears in a secret private key', () => {
  const [certificate = ''] = rootCertificates;
  const key = `-----BEGIN PRIVATE KEY-----\n${certificate.split('\n')[6]}\n-----END PRIVATE KEY-----\n`;
  assert.notEqual(knowing(key).clean(certificate), certificate);
  assert.equal(knowing(key, certificate).clean(certificate), certificate);
});

test('a Secret value encoded as an array of signed bytes is redacted, but an array of port numbers is kept', () => {
  const ports = [80, 443, 5432, 8080];
  const signed = [...new Int8Array(Buffer.from('päss'))];
  assert.deepEqual(knowing('5432', 'päss').clean({ ports, signed }), { ports, signed: [LEFT_OUT] });
});
