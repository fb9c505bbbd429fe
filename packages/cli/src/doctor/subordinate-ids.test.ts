import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRanges } from './subordinate-ids.ts';

test("a user's ID ranges are found by name or UID, and a suggested range overlaps no existing one", () => {
  const text = '# me:1:1\nme:100000:1000\nmeg:300000:65536\n1000:200000:500\n';
  assert.deepEqual(readRanges(text, ['me', '1000']), { count: 1500, firstFree: 365_536 });
  assert.deepEqual(readRanges('', ['me']), { count: 0, firstFree: 100_000 });
});
