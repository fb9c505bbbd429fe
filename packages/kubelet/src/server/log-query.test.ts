import assert from 'node:assert/strict';
import { test } from 'node:test';
import { journalArguments, parseLogQuery } from './log-query.ts';

const parse = (text: string) => parseLogQuery(new URLSearchParams(text));

test('each parameter of a log query becomes one option of journalctl', () => {
  const times = 'sinceTime=1970-01-01T00:01:00Z&untilTime=1970-01-01T00:02:00Z';
  assert.deepEqual(
    journalArguments(parse(`query=kubelet&query=ssh&tailLines=0&boot=-1&pattern=-a b&${times}`)).slice(3),
    ['--unit=kubelet', '--unit=ssh', '--lines=0', '--grep=-a b', '--boot=-1', '--since=@60', '--until=@120'],
  );
});

test('an invalid log query is rejected, and the error names the parameter', () => {
  for (const [text, name] of [
    ['query=', 'query'],
    ['query=kube*', 'query'],
    ['query=a&query=b&query=c&query=d&query=e', 'query'],
    ['query=a&boot=1', 'boot'],
    ['query=a&tailLines=100001', 'tailLines'],
    ['query=a&pattern=%00', 'pattern'],
    ['query=a&sinceTime=yesterday', 'sinceTime'],
    ['query=a&sinceTime=2026-01-02T00:00:00Z&untilTime=2026-01-01T00:00:00Z', 'untilTime'],
  ] as const)
    assert.throws(() => parse(text), { status: 400, message: new RegExp(`^${name}: `) }, text);
});
