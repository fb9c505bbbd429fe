import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

/** The file lists each released entry point, followed by indented lines with the names that it exported. */
const released = readFileSync(new URL('released-exports.txt', import.meta.url), 'utf8');

for (const block of released.trim().split(/\n(?=\S)/)) {
  const [entry = '', ...names] = block.split(/\s+/);
  test(`${entry} still has all its released exports`, async () => {
    const exported = (await import(entry)) as object;
    assert.deepEqual(
      names.filter((name) => !(name in exported)),
      [],
    );
  });
}
