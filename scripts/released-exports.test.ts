import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

/**
 * The file lists each released entry point, followed by indented lines with the names that it exported. It covers
 * 944ecd7, f39ed481, bf6499fe, f6629346, 34f4005c and f77f4db9. `scripts/record-exports.ts` adds a release.
 *
 * Only the names of values are checked, not types or signatures. Wildcard entries are not covered: bf6499fe exposed
 * source files as `@kubelab/lab/*`, `@kubelab/learn/*` and `@kubelab/supervisor/containers/*`, and d6872ae44
 * deliberately replaced those with named entry points.
 */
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
