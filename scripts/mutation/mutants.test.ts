import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { instrument, mutantsOf } from './mutants.ts';

const SOURCE = `function clamp(size: number, limit?: { max: number }): number {
  assert(size >= 0);
  if (size < 2 || !limit) return size + 1;
  return Math.min(size, limit.max);
}`;

test('each mutant changes one token or condition, and assertions are left alone', () => {
  assert.deepEqual(
    mutantsOf('a.ts', SOURCE).map(({ line, change }) => `${line} ${/«(.*)»/.exec(change)?.[1]}`),
    ['3 size < 2 || !limit → false', '3 < → <=', '3 || → &&', '3 ! → ', '3 + → -', '3 1 → 0', '4 min → max'],
  );
});

test('a mutant keeps its name when other lines are edited, and equal lines have different names', () => {
  const names = (source: string) => mutantsOf('a.ts', source).map(({ change }) => change);
  assert.deepEqual(names(`// A new comment.\nconst other = 'text';\n${SOURCE}`), names(SOURCE));
  assert.deepEqual(names('stop();\nstop();'), ['«stop() → undefined»;', '«stop() → undefined»; (2)']);
});

test('the instrumented code behaves like the original until a mutant is switched on', () => {
  const code = instrument(SOURCE, mutantsOf('a.ts', SOURCE), 0);
  const results = [-1, 0, 1, 2, 3, 4, 5, 6].map((active) => {
    const $mutation = { active, reach() {}, compare: (_: number, value: unknown) => value };
    return runInNewContext(`${code}; [1, 2, 9].map((size) => clamp(size, { max: 5 })).join()`, {
      $mutation,
      assert,
    });
  });
  assert.deepEqual(results, ['2,2,5', '1,2,5', '2,3,5', '1,2,5', '2,3,10', '0,2,5', '1,2,5', '2,5,9']);
});
