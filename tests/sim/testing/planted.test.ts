import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { CLUSTER_BUGS, GUARDS } from '../cluster/bugs.ts';
import { BUGS } from './bugs.ts';
import { MEMBER_BUGS, SCENARIO_BUGS } from './member-bugs.ts';
import { REGRESSION_BUGS } from './regression-bugs.ts';

const PACKAGES = resolve(import.meta.dirname, '../../../packages');

test('the source snippet that each deliberately injected bug replaces occurs exactly once in its file', () => {
  const bugs = [BUGS, MEMBER_BUGS, SCENARIO_BUGS, REGRESSION_BUGS, CLUSTER_BUGS, GUARDS].flat();
  const wrong = bugs.flatMap(({ file, from }) => {
    const count = readFileSync(join(PACKAGES, file), 'utf8').split(from).length - 1;
    return count === 1 ? [] : [`"${from}" occurs ${count} times in ${file}`];
  });
  assert.deepEqual(wrong, []);
});
