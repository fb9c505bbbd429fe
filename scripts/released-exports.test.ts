import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

/** Each named entry of a package at commit 944ecd7, f39ed481 or bf6499fe, followed by indented lines with the values that it exported. */
const released = readFileSync(new URL('released-exports.txt', import.meta.url), 'utf8');

for (const block of released.trim().split(/\n(?=\S)/)) {
  const [entry = '', ...names] = block.split(/\s+/);
  test(`${entry} exports what it has released`, async () => {
    const exported = (await import(entry)) as object;
    assert.deepEqual(
      names.filter((name) => !(name in exported)),
      [],
    );
  });
}
