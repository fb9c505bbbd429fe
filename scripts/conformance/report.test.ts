import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergeReports, resultTables } from './report.ts';

const report = (cases: string) => `<?xml version="1.0"?><testsuite>${cases}</testsuite>`;
const first = report(`
  <testcase name="[SynchronizedBeforeSuite]" time="1"></testcase>
  <testcase name="[It] [sig-apps] Job should run [Conformance] [sig-apps, Conformance]" time="3"></testcase>
  <testcase name="[It] [sig-apps] Job should wait" time="0"><skipped message="skipped"></skipped></testcase>
  <testcase name="[It] [sig-apps] Job needs a cloud" time="0"><skipped message="skipped - no cloud"></skipped></testcase>
  <testcase name="[It] [sig-node] Pods a &lt;b&gt; | c" time="1"><failure message="timed out &amp; gone&#xA;more">…</failure></testcase>`);
const second = report(`
  <testcase name="[It] [sig-apps] Job should run [Conformance] [sig-apps, Conformance]"><skipped message="skipped"/></testcase>
  <testcase name="[It] [sig-apps] Job should wait" time="9"/>
  <testcase name="[It] [sig-node] Pods a &lt;b&gt; | c" time="1"/>`);

test('mergeReports keeps a conformance test as failed even if it passed in another report', () => {
  for (const reports of [
    [first, second],
    [second, first],
  ])
    assert.deepEqual(
      mergeReports(reports).map(({ name, state }) => [name, state]),
      [
        ['[sig-apps] Job needs a cloud', 'skipped'],
        ['[sig-apps] Job should run', 'passed'],
        ['[sig-apps] Job should wait', 'passed'],
        ['[sig-node] Pods a <b> | c', 'failed'],
      ],
    );
});

test("the conformance tables show each run's totals, and explain each failure by its known reason or error message", () => {
  const runs = new Map([['netns', mergeReports([first])]]);
  const tables = resultTables(runs, []);
  assert.match(tables, /\| netns \| 1 \| 1 \| 1 \|/);
  assert.match(tables, /Pods a \\<b\\> \\\| c \| Not explained yet: timed out & gone \|/);
  assert.match(resultTables(runs, [{ case: 'Pods a', reason: 'no such thing' }]), /\| no such thing \|/);
});
