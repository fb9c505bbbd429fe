import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from './config-file.ts';

const YAML = '# mine\n---\nkind: A\nname: Zoë\n';
const WANT = { kind: 'A', name: 'Zoë' };

for (const [what, text] of Object.entries({
  'with a byte-order mark': `\uFEFF${YAML}`,
  'with a final separator': `${YAML}---\n# the end\n`,
  'after an empty document': `---\n---\n${YAML}`,
  'with CRLF': YAML.replaceAll('\n', '\r\n'),
  'with CR alone': YAML.replaceAll('\n', '\r'),
  'in flow style': '{kind: A, name: Zoë}',
  'with a merge key': 'kind: A\n<<: {name: Zoë}\n',
  'as JSON with a byte-order mark': `\uFEFF${JSON.stringify(WANT)}`,
}))
  test(`a configuration file is read ${what}`, () => assert.deepEqual(parseConfig(Buffer.from(text)), WANT));

test('values are read as in a manifest, and an empty file has no settings', () => {
  assert.deepEqual(parseConfig('a: yes\nb: 0644\nc: 10:30'), { a: true, b: 420, c: '10:30' });
  assert.deepEqual(parseConfig('# nothing\n'), {});
});

test('a second document, a duplicate key and another encoding are rejected with the reason', () => {
  assert.throws(() => parseConfig('a: 1\n---\nb: 2\n'), /contains 2 documents/);
  assert.throws(() => parseConfig('a: 1\n---\nb: c: 2\n'), /at line 3/);
  assert.throws(() => parseConfig('a: 1\na: 2\n'), /line 2: key "a" already set/);
  assert.throws(() => parseConfig('{"a": 1, "a": 2}'), /duplicate field "a"/);
  assert.throws(() => parseConfig(Buffer.from(YAML, 'utf16le')), /not UTF-8 text/);
});

test('the last value of a duplicate key is used if duplicates are allowed', () => {
  assert.deepEqual(parseConfig('a: 1\na: 2\n', { allowsDuplicateKeys: true }), { a: 2 });
});

test('empty fields can be dropped, but empty list items and zeros stay', () => {
  const text = 'a: ""\nb:\nlist: ["", {c: "", prefix: "", count: 0}]';
  assert.deepEqual(parseConfig(text, { dropsEmpty: { except: ['prefix'] } }), {
    list: ['', { prefix: '', count: 0 }],
  });
});
