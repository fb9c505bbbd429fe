import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { ignoring } from './ignore.ts';
import { findLoops, loopText } from './loops.ts';
import type { Change, Request, Run } from './run.ts';

const END_MS = 30_000;
const IDENTITY = { name: 'db', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
const database = (status: object, metadata: object = {}) =>
  ({ kind: 'Database', metadata: { ...IDENTITY, ...metadata }, status }) as KubeObject;
const change = (type: Change['type'], object: KubeObject, before?: KubeObject): Partial<Request> => ({
  name: object.metadata.name,
  change: { resource: 'databases', type, object, before, atMs: 0 },
});
const stamped = (atMs: number) => {
  const at = (ms: number) =>
    database(
      { conditions: [{ type: 'Ready', lastUpdateTime: new Date(ms).toISOString() }] },
      { generation: ms },
    );
  return change('MODIFIED', at(atMs), at(atMs - 1));
};
const every = (periodMs: number, untilMs = END_MS) =>
  Array.from({ length: Math.floor(untilMs / periodMs) }, (_, index) => (index + 1) * periodMs);

function loopsOf(
  times: number[],
  more: (atMs: number) => Partial<Request> = () => ({}),
  ignore: string[] = [],
) {
  const write = {
    verb: 'PUT',
    resource: 'databases',
    namespace: 'default',
    name: 'db',
    subresource: '',
    code: 200,
  };
  const run: Run = {
    requests: times.map((atMs) => ({ ...write, atMs, ...more(atMs) })),
    kinds: new Map([['databases', 'Database']]),
    workloadMs: [0, 1000],
    endMs: END_MS,
    changes: [],
    writes: [],
    initial: [],
    final: [],
    reads: new Set(),
  };
  return findLoops(
    run,
    ignoring(ignore, () => undefined),
    20_000,
  ).map(loopText);
}

test('a loop is reported with its object, its rate and what the writes do', () => {
  const start = 'The operator keeps writing Database db after the workload has ended:';
  assert.deepEqual(loopsOf(every(1000), stamped), [
    `${start} 20 times in 20 s, or 3,600 times an hour. The writes change status.conditions[Ready].lastUpdateTime.`,
  ]);
  assert.deepEqual(loopsOf(every(100)), [
    `${start} 200 times in 20 s, or 36,000 times an hour. The writes change nothing.`,
  ]);
  assert.match(
    loopsOf(every(500), () => ({ code: 409, error: 'it exists' })).join(),
    /writes fail: it exists$/,
  );
  const [a, b] = [{ type: 'A' }, { type: 'B' }];
  const swapped = () =>
    change('MODIFIED', database({ conditions: [a, b] }), database({ conditions: [b, a] }));
  assert.match(loopsOf(every(500), swapped).join(), /only the order of a list/);
  const created = (atMs: number) =>
    change('ADDED', database({}, { name: `db-${atMs}`, generateName: 'db-' }));
  assert.match(loopsOf(every(500), created).join(), /writing Database db-\* .* create it again and again/);
});

test('slow heartbeats, backoff, late work, reads and ignored fields are not loops', () => {
  const bursts = every(5000).flatMap((atMs) => Array.from({ length: 30 }, (_, index) => atMs - index));
  const backoff = Array.from({ length: 13 }, (_, index) => 5 * 2 ** index);
  assert.deepEqual(loopsOf(every(3000), stamped), []);
  assert.deepEqual(loopsOf(bursts, stamped), []);
  assert.deepEqual(
    loopsOf(backoff, () => ({ code: 500 })),
    [],
  );
  assert.deepEqual(loopsOf(every(100, 20_000), stamped), []);
  assert.deepEqual(
    loopsOf(every(100), () => ({ verb: 'get', code: undefined as never })),
    [],
  );
  assert.deepEqual(loopsOf(every(100), stamped, ['Database:status.conditions']), []);
  assert.deepEqual(loopsOf(every(100), undefined, ['Database']), []);
});
