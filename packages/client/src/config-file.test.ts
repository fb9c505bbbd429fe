import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeText } from '@kubelab/component-base/text';
import { parseConfig } from './config-file.ts';

const YAML = '# mine\n---\nkind: A\nname: Zoë\n';
const WANT = { kind: 'A', name: 'Zoë' };
const utf16le = Buffer.from(YAML, 'utf16le');

for (const [what, bytes] of [
  ['plain', Buffer.from(YAML)],
  ['with a byte-order mark', Buffer.from(`\uFEFF${YAML}`)],
  ['with a closing separator', Buffer.from(`${YAML}---\n`)],
  ['with Windows line ends', Buffer.from(YAML.replaceAll('\n', '\r\n'))],
  ['in UTF-16', Buffer.concat([Buffer.from([0xff, 0xfe]), utf16le])],
  ['in UTF-16 without a byte-order mark', utf16le],
  [
    'in UTF-16 with the other byte order',
    Buffer.concat([Buffer.from([0xfe, 0xff]), Buffer.from(utf16le).swap16()]),
  ],
  ['as JSON with a byte-order mark', Buffer.from(`\uFEFF${JSON.stringify(WANT)}`)],
] as const) {
  test(`a configuration file is read: ${what}`, async () => {
    assert.deepEqual(await parseConfig(decodeText(bytes, 'a.yaml')), WANT);
  });
}

test('a file with two configurations is rejected with the reason', async () => {
  await assert.rejects(parseConfig('a: 1\n---\nb: 2\n'), /contains 2 documents/);
});

test('lines may end with CR alone', async () => {
  assert.deepEqual(await parseConfig('a:\r  b: 1\rc: 2\r'), { a: { b: 1 }, c: 2 });
});
