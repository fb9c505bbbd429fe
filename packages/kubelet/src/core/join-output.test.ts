import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missedOutput } from './join-output.ts';

test("output that is missing from a container's live stream is read from its log without duplicates", () => {
  const cases: [title: string, logged: string, live: string, hasEnded: boolean, missed: string][] = [
    ['the container wrote everything before', 'hello\n', '', true, 'hello\n'],
    ['the live output has everything', 'hello\n', 'hello\n', true, ''],
    ['the live output begins in the middle', 'one\ntwo\nthree\n', 'two\nthree\n', true, 'one\n'],
    ['the log is behind', 'one\ntwo\n', 'two\nthree\nfour\n', false, 'one\n'],
    ['the live output is behind', 'one\ntwo\nthree\n', 'two\n', false, 'one\n'],
    ['equal lines are counted when both are complete', 'y\ny\ny\n', 'y\n', true, 'y\ny\n'],
    ['the log adds a newline to the last line', 'one\ntwo\n', 'two', true, 'one\n'],
    ['the log has nothing yet', '', 'two\n', false, ''],
    ['the live output begins later than the log ends', 'one\n', 'two\n', false, 'one\n'],
  ];
  const same = 'y\n'.repeat(2 ** 19);
  cases.push(
    ['repetitive output is handled in linear time', `${same}x`, `${same}z`, false, `${same}x`],
    [
      'repetitive output with only a common end is handled in linear time',
      `x${same}`,
      `${same}z`,
      false,
      'x',
    ],
  );
  for (const [title, logged, live, hasEnded, missed] of cases) {
    const found = missedOutput(Buffer.from(logged), Buffer.from(live), { hasEnded });
    assert.equal(found.toString(), missed, title);
  }
});
