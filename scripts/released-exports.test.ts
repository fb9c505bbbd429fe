import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { readExportList } from './export-list.ts';
import { importsOf, readSourceFiles } from './tidy/source-files.ts';

/**
 * The file lists each released entry point, followed by indented lines with the names that it exported. It covers
 * 944ecd7, f39ed481, bf6499fe, f6629346, 34f4005c, f77f4db9, c4084168, 58443899 and 8107e705.
 * `scripts/record-exports.ts` adds a release.
 *
 * This test checks the names. `released-signatures/` checks the arguments.
 *
 * bf6499fe exposed source files as `@kubelab/lab/*`, `@kubelab/learn/*` and `@kubelab/supervisor/containers/*`.
 */
const released = readExportList(new URL('released-exports.txt', import.meta.url));

for (const [entry, names] of released) {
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
