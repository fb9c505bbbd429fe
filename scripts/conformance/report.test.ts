import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conformancePage, mergeReports } from './report.ts';

const report = (cases: string) => `<?xml version="1.0"?><testsuite>${cases}</testsuite>`;
const first = report(`
  <testcase name="[sig-apps] Job should run [Conformance]" classname="Kubernetes e2e suite" time="3"></testcase>
  <testcase name="[sig-apps] Job should wait [Conformance]" time="0"><skipped></skipped></testcase>
  <testcase name="[sig-node] Pods a &lt;b&gt; | c [Conformance]" time="1"><failure type="Failure">/src/x.go:1
    timed out &amp; gone</failure></testcase>
  <testcase name="[sig-node] something else" time="1"/>`);
const second = report(`
  <testcase name="[sig-apps] Job should run [Conformance]" time="0"><skipped/></testcase>
  <testcase name="[sig-apps] Job should wait [Conformance]" time="0"><skipped/></testcase>`);

test('reports of parallel workers become one list: what one skipped another may have run', () => {
  assert.deepEqual(
    mergeReports([second, first]).map(({ name, state }) => [name.slice(0, 26), state]),
    [
      ['[sig-apps] Job should run ', 'passed'],
      ['[sig-apps] Job should wait', 'not-run'],
      ['[sig-node] Pods a <b> | c ', 'failed'],
    ],
  );
});

test('the page counts by group and gives each failure its reason, known or as the suite has it', () => {
  const results = mergeReports([first]);
  const page = conformancePage(results, [], 'A run.');
  assert.match(page, /\| apps \| 1 \| 0 \| 1 \|/);
  assert.match(page, /Pods a \\<b\\> \\\| c \| not explained yet: timed out & gone/);
  assert.match(
    conformancePage(results, [{ case: 'Pods a', reason: 'no such thing' }], ''),
    /\| no such thing \|/,
  );
});
