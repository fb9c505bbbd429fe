import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { SourceCopy } from './testing/planted.ts';
import { REGRESSION_BUGS } from './testing/regression-bugs.ts';

/**
 * Checks the scenarios themselves: each has to fail if the bug that it is named after is planted into a copy
 * of the sources.
 */
describe('reintroduced etcd bugs are detected', () => {
  const nursery = new SourceCopy();
  after(() => nursery[Symbol.dispose]());

  for (const file of new Set(REGRESSION_BUGS.map((bug) => bug.test)))
    test(`all regression scenarios in ${file} pass when no bug is injected`, () => {
      assert.ok(!nursery.fails(undefined, pathOf(file), 'etcd'));
    });

  for (const { issue, test: file, ...bug } of REGRESSION_BUGS)
    test(`a regression scenario fails when the bug from etcd issue ${issue} is reintroduced`, () => {
      assert.ok(nursery.fails(bug, pathOf(file), `etcd.* ${issue}`), 'no scenario detects the bug');
    });
});

function pathOf(file: string): string {
  return `regressions/${file}.test.ts`;
}
