import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNanoseconds } from './log-file.ts';

test('log timestamps have a fixed width, so that they can be sorted as text', () => {
  assert.equal(withNanoseconds('2026-01-01T00:00:01Z'), '2026-01-01T00:00:01.000000000Z');
  assert.equal(withNanoseconds('2026-01-01T00:00:01.25+02:00'), '2026-01-01T00:00:01.250000000+02:00');
});
