import assert from 'node:assert/strict';
import { appendFile, mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import {
  followAnnouncements,
  logFault,
  loggedFaults,
  loggedResets,
  logResetWrites,
  publishStopwatches,
} from './fault-log.ts';

test('the fault log records every successful injection and drops its oldest entries when it is full', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-faults-'));
  t.after(() => rm(folder, { recursive: true }));
  const kill = (name: string) => logFault(folder, 'kill', [{ name }], () => Promise.resolve());
  const names = async () => (await loggedFaults(folder)).flatMap(({ members }) => members).sort();
  await Promise.all([kill('a'), kill('b')]);
  await assert.rejects(logFault(folder, 'cut', [{ name: 'c' }], () => Promise.reject(new Error('refused'))));
  const reset = { atMs: 5, revisions: [20, 30] as const };
  await logResetWrites(folder, reset);
  assert.deepEqual([await names(), await loggedResets(folder)], [['a', 'b'], [reset]]);

  const file = join(folder, 'faults.jsonl');
  await appendFile(file, '{"atMs":1,"oper\n'.repeat(70_000));
  await kill('d');
  assert.deepEqual(await names(), ['d']);
  assert.ok((await stat(file)).size < 600_000);
});

test('a fault waits until the stopwatch is ready, and tells it the outcome', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-faults-'));
  const steps: string[] = [];
  const stop = await followAnnouncements(folder, (each) => {
    if (!('id' in each)) return void steps.push(each.operation);
    const { id, operation, member, outcome } = each;
    steps.push(outcome ?? `${operation} ${member}`);
    if (outcome === undefined) void publishStopwatches(folder, { ready: [id], timings: [] });
  });
  t.after(() => {
    stop();
    return rm(folder, { recursive: true });
  });
  await publishStopwatches(folder, { ready: [], timings: [] });

  await logFault(folder, 'kill', [{ name: 'a' }], () => Promise.resolve(steps.push('work')));
  await logFault(folder, 'start', [{ name: 'a' }]);
  await assert.rejects(logFault(folder, 'cut', [{ name: 'b' }], () => Promise.reject(new Error('refused'))));
  await logFault(folder, 'reset', []);
  await eventually('the reset is heard', () => steps.length === 6);
  assert.deepEqual(steps, ['kill a', 'work', 'done', 'cut b', 'failed', 'reset']);
  assert.equal((await loggedFaults(folder)).length, 3);
});
