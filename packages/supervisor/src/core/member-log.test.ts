import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LineChooser, logRequestOf } from './member-log.ts';

const LOG = [
  '{"ts":"2026-01-01T00:00:01Z","component":"kubelet","msg":"one"}',
  'time="2026-01-01T00:00:01Z" level=warning msg="the engine\'s own"',
  '{"ts":"2026-01-01T00:00:02Z","component":"dns","msg":"two"}',
  '{"ts":"2026-01-01T00:00:03Z","component":"kubelet","msg":"three"}',
  '    at a line of its stack',
];

function chosen(query: string, component?: string): string[] {
  const chooser = new LineChooser(logRequestOf(new URLSearchParams(query), 0), component);
  return LOG.map((line) => chooser.choose(line)).filter((line) => line !== undefined);
}

test("a node's log can be filtered to the lines of one component, such as the kubelet", () => {
  assert.deepEqual(chosen(''), LOG);
  assert.deepEqual(chosen('', 'dns'), [LOG[2]]);
  assert.deepEqual(chosen('', 'kubelet'), [LOG[0], LOG[3], LOG[4]]);
});

test("log lines without a timestamp inherit the previous line's timestamp", () => {
  assert.deepEqual(chosen('sinceTime=2026-01-01T00:00:03Z'), [LOG[3], LOG[4]]);
  assert.equal(chosen('timestamps=true').at(-1), `2026-01-01T00:00:03Z ${LOG[4]}`);
});
