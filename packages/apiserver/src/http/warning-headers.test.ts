import assert from 'node:assert/strict';
import { test } from 'node:test';
import { warningHeaders } from './write-response.ts';

test('warnings can contain non-ASCII text, and are truncated if their total is too long', () => {
  assert.deepEqual(warningHeaders(['say "hi"', '', 'a\nb']), ['299 - "say \\"hi\\""', '299 - "a b"']);
  const foreign = Buffer.from(warningHeaders(['größer 漢字'])[0] ?? '', 'latin1').toString();
  assert.equal(foreign, '299 - "größer 漢字"');
  const long = 'x'.repeat(4000);
  assert.equal(warningHeaders([long])[0]?.length, 4000 + '299 - ""'.length);
  const shortened = warningHeaders(Array.from({ length: 1000 }, () => long));
  assert.equal(shortened.length, 16);
  assert.ok(shortened.every((header) => header.length === 256 + '299 - ""'.length));
});
