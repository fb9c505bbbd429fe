import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read } from '../excerpts.ts';
import { mergeReports, withResults } from './report.ts';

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

const page = read('docs/results/conformance.md');
const run = (name: string, xml: string) => new Map([[name, mergeReports([xml])]]);

test("the conformance page shows a run's totals, and explains each failure by its known reason or error message", () => {
  const updated = withResults(page, run('wider', first), []);
  assert.match(updated, /\(`wider`\) \| 1 of 2 pass, and 1 skip themselves \| [\d.]+ \|$/m);
  assert.match(updated, /Pods a \\<b\\> \\\| c \| Not explained yet: timed out & gone \|/);
  const known = [{ case: 'Pods a', reason: 'no such thing' }];
  assert.match(withResults(page, run('wider', first), known), /\| no such thing \|/);
});

test("a new run replaces its own results on the conformance page, and keeps the other runs' results", () => {
  const failing = withResults(page, new Map([...run('wider', first), ...run('conformance', first)]), []);
  const updated = withResults(failing, run('conformance', second), []);
  assert.match(updated, /\(`conformance`\) \| 2 of 2 pass \|/);
  assert.doesNotMatch(updated, /^\| conformance \| \[sig-/m);
  assert.match(updated, /\(`wider`\) \| 1 of 2 pass/);
  assert.equal(updated.match(/^\| wider \| \[sig-/gm)?.length, 1);
  assert.throws(() => withResults(page, run('other', first), []), /no row for the run "other"/);
});
