import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { SourceCopy } from './testing/planted.ts';
import { REGRESSION_BUGS } from './testing/regression-bugs.ts';

/** Checks the scenarios themselves: each has to fail if the bug that it is named after is planted into a copy of the sources. */
describe('regressions that come back are noticed', () => {
  const nursery = new SourceCopy();
  after(() => nursery[Symbol.dispose]());

  for (const file of new Set(REGRESSION_BUGS.map((bug) => bug.test)))
    test(`without a bug all of ${file} pass`, () => {
      assert.ok(!nursery.fails(undefined, pathOf(file), 'etcd'));
    });

  for (const { issue, test: file, ...bug } of REGRESSION_BUGS)
    test(`etcd ${issue}`, () => {
      assert.ok(nursery.fails(bug, pathOf(file), `etcd.* ${issue}`), 'no scenario notices');
    });
});

function pathOf(file: string): string {
  return `regressions/${file}.test.ts`;
}
