import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastLine } from './machine.ts';

test("a check's finding is its last line with words", () => {
  assert.equal(lastLine('=====\n  the Service selects no pod\n=====\n\n'), 'the Service selects no pod');
  assert.equal(lastLine('-----\n'), '');
});
