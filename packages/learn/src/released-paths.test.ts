import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ended, isWithin, start } from './released-paths.ts';

test('isWithin takes the folder first', () => {
  assert.equal(isWithin(import.meta.dirname, import.meta.filename), true);
  assert.equal(isWithin(import.meta.filename, import.meta.dirname), false);
});

test('start passes additional environment variables', async () => {
  assert.equal(await ended(start(['sh', '-c', 'exit $CODE'], { CODE: '7' })), 7);
});
