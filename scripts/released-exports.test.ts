import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { importsOf, readSourceFiles } from './tidy/source-files.ts';

/**
 * The file lists each released entry point, followed by indented lines with the names that it exported. It covers
 * 944ecd7, f39ed481, bf6499fe, f6629346, 34f4005c, f77f4db9, c4084168 and 58443899.
 * `scripts/record-exports.ts` adds a release.
 *
 * Only the names of values are checked, not types or signatures.
 *
 * bf6499fe exposed source files as `@kubelab/lab/*`, `@kubelab/learn/*` and `@kubelab/supervisor/containers/*`.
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

test('kubelab itself does not import the released paths of source files', () => {
  const isReleasedPath = (specifier: string) =>
    /^@kubelab\/(lab|learn|supervisor)\//.test(specifier) &&
    /\/(released-\w+|containers\/released)\.ts$/.test(import.meta.resolve(specifier));
  assert.ok(isReleasedPath('@kubelab/lab/core/plan'));
  const sources = readSourceFiles(dirname(import.meta.dirname)).filter(({ isTest }) => !isTest);
  assert.deepEqual(sources.flatMap(importsOf).filter(isReleasedPath), []);
});
