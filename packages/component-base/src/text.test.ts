import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeText } from './text.ts';

test('decodeText reads UTF-8, with or without a byte-order mark', () => {
  for (const mark of ['', '\u{feff}'])
    assert.equal(decodeText(Buffer.from(`${mark}Grüße`), 'a.yaml'), 'Grüße');
  assert.equal(decodeText(Buffer.alloc(0), 'a.yaml'), '');
});

test('decodeText rejects other encodings with an error that names the file and the cause', () => {
  const utf16 = ['\u{feff}kind: A', 'kind: A'].map((text) => Buffer.from(text, 'utf16le'));
  for (const bytes of [Buffer.from('Grüße', 'latin1'), ...utf16])
    assert.throws(() => decodeText(bytes, 'a.yaml'), /a\.yaml is not UTF-8 text/);
});
