import assert from 'node:assert/strict';
import { test } from 'node:test';
import { containersOf, defaultContainerOf } from './containers.ts';
import { lineCountOf, type LogLine, LogReader, withLines } from './log-lines.ts';

const at = (nanoseconds: number) => `2026-01-01T00:00:00.${String(nanoseconds).padStart(9, '0')}Z`;
const now = () => Date.parse('2026-01-01T00:00:01Z');
const texts = (lines: readonly LogLine[]) => lines.map(({ text }) => text);

test('a resumed log repeats no line and loses none, even if their times are equal', () => {
  const reader = new LogReader('pod/app', now);
  assert.deepEqual(texts(reader.read(`${at(1)} a\n${at(2)} b\n${at(2)} cut o`)), ['a', 'b']);
  assert.deepEqual(reader.end(false), []);

  const whole = `${at(1)} a\n${at(2)} b\n${at(2)} cut off\n${at(3)} last`;
  assert.deepEqual(texts([...reader.read(whole), ...reader.end(true)]), ['cut off', 'last']);
  assert.deepEqual([...reader.read(whole), ...reader.end(true)], []);
});

test("an unfinished line is separated from the next line's time, and a program's own times stay", () => {
  const lines = new LogReader('pod/app', now).read(
    `${at(5)} wait${at(6)} error\nthe rest\n${at(7)} at ${at(4)} ok\n`,
  );
  assert.deepEqual(texts(lines), ['wait', 'error', 'the rest', `at ${at(4)} ok`]);
});

test('a future time that a program prints does not stop its log', () => {
  const reader = new LogReader('pod/app', now);
  const text = 'expires=2026-06-01T00:00:00.123456789Z user=a';
  const first = [...reader.read(`${at(1)} ${text}\n`), ...reader.end(true)];

  assert.deepEqual(texts([...first, ...reader.read(`${at(1)} ${text}\n${at(2)} next\n`)]), [text, 'next']);
});

test('the lines of several containers are merged by time, and full blocks are kept as they are', () => {
  const lines = (source: string, first: number, count: number) =>
    Array.from({ length: count }, (_, index) => ({ source, time: at(first + 2 * index), text: '' }));
  const one = withLines([], lines('a', 0, 1000), 5000);
  const both = withLines(one, lines('b', 1001, 1000), 5000);

  const times = both.flatMap((block) => block.lines.map(({ time }) => time));
  assert.deepEqual(times, times.toSorted());
  assert.equal(lineCountOf(both), 2000);
  assert.equal(both[1], one[1]);

  const cut = withLines(both, lines('a', 5000, 10), 1000);
  assert.equal(lineCountOf(cut), 2010);
  assert.equal(cut.flatMap((block) => block.lines).length, 1010);
});

test("a pod's containers include init containers, sidecars and ephemeral containers", () => {
  const spec = {
    initContainers: [{ name: 'done' }, { name: 'crashed' }, { name: 'side', restartPolicy: 'Always' }],
    containers: [{ name: 'app' }],
    ephemeralContainers: [{ name: 'debug' }],
  };
  const exited = (name: string, exitCode: number) => ({ name, state: { terminated: { exitCode } } });
  const status = { initContainerStatuses: [exited('done', 0), exited('crashed', 1), exited('side', 0)] };
  const pod = (name: string) => ({
    metadata: { annotations: { 'kubectl.kubernetes.io/default-container': name } },
    spec,
    status,
  });

  assert.deepEqual(
    containersOf(pod('')).map(({ name, role, isFinished }) => `${name} ${role} ${isFinished}`),
    [
      'done init true',
      'crashed init false',
      'side sidecar false',
      'app undefined false',
      'debug ephemeral false',
    ],
  );
  assert.equal(defaultContainerOf(pod('side'))?.name, 'side');
  assert.equal(defaultContainerOf(pod('unknown'))?.name, 'app');
});
