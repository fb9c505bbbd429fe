import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { decodeText } from './text.ts';

suite('reads text files in common encodings', () => {
  const utf16 = Buffer.from('\u{feff}kind: Grüße', 'utf16le');
  const cases: readonly (readonly [string, Buffer, string])[] = [
    ['UTF-8', Buffer.from('kind: Grüße'), 'kind: Grüße'],
    ['UTF-8 with a byte-order mark', Buffer.from('\u{feff}kind: Grüße'), 'kind: Grüße'],
    ['UTF-16, little-endian', utf16, 'kind: Grüße'],
    ['UTF-16, big-endian', Buffer.from(utf16).swap16(), 'kind: Grüße'],
    ['UTF-16 without a byte-order mark', Buffer.from('kind: Grüße', 'utf16le'), 'kind: Grüße'],
    ['one letter', Buffer.from('x'), 'x'],
    ['nothing', Buffer.alloc(0), ''],
  ];
  for (const [title, bytes, want] of cases)
    test(title, () => assert.equal(decodeText(bytes, 'a.yaml'), want));

  test('decodeText rejects a Latin-1 file with a "not UTF-8" error that names the file', () => {
    assert.throws(() => decodeText(Buffer.from('Grüße', 'latin1'), 'a.yaml'), /a\.yaml is not UTF-8 text/);
  });
});
