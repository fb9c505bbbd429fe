import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger } from '@kubelab/component-base';
import { FakeClock, settle } from '@kubelab/component-base/testing';
import { ProcessManager } from '@kubelab/lab/processes';
import { entriesSince, podFailure, repeatedExit } from './node-log.ts';

const line = (level: string, fields: object) =>
  JSON.stringify({ level, ts: '2030-01-01T00:00:00Z', ...fields });
const event = (reason: string, podUID = 'a') =>
  line(reason === 'Started' ? 'info' : 'warn', { pod: 'etcd-node-1', podUID, reason, msg: `why ${reason}` });
const failureOf = (...lines: string[]) => podFailure(entriesSince(lines, 0), 'etcd-node-1', 'etcd.yaml');
const [started, backOff, failed] = [event('Started'), event('BackOff'), event('Failed')];
const CRASH_LOOP = [started, started, backOff, started, backOff];

test('a static pod fails after its third exit, unless it has started again or its manifest has changed', () => {
  assert.equal(failureOf(...CRASH_LOOP.slice(0, 3)), undefined);
  assert.deepEqual(failureOf('plain text', ...CRASH_LOOP), { isCrashing: true, why: 'why BackOff' });
  assert.equal(failureOf(...CRASH_LOOP, started), undefined);
  assert.equal(failureOf(...CRASH_LOOP, event('Failed', 'b')), undefined);
});

test('sync errors and failed probes do not hide a crash loop', () => {
  const syncError = line('warn', { pod: 'etcd-node-1', podUID: 'a', msg: 'Error syncing pod, skipping' });
  assert.deepEqual(failureOf(...CRASH_LOOP, syncError, event('Unhealthy')), {
    isCrashing: true,
    why: 'why BackOff',
  });
});

test('a static pod that cannot start is explained by its event or by the error in its manifest', () => {
  assert.equal(failureOf(failed, failed), undefined);
  assert.deepEqual(failureOf(failed, failed, failed), { isCrashing: false, why: 'why Failed' });
  assert.deepEqual(failureOf(failed, failed, backOff, failed, backOff), {
    isCrashing: false,
    why: 'why Failed',
  });
  const invalid = line('error', {
    msg: 'bad manifest file',
    path: '/m/etcd.yaml',
    err: 'line 3',
  });
  assert.match(failureOf(started, invalid)?.why ?? '', /manifest file: line 3/);
});

test('a process keeps exiting after its fourth exit in a row, and older lines do not count', async () => {
  const lines: string[] = [];
  const clock = new FakeClock();
  const crash = () => ({ pid: 1, ended: Promise.resolve('exit 1'), signal() {}, pause() {}, resume() {} });
  const log = createLogger('node', 'info', [{ write: (text) => lines.push(text) }]);
  new ProcessManager(crash, clock, log).start('containerd', { command: 'containerd', args: [] });
  while (lines.length < 4) await settle().then(() => clock.advance(1000));
  assert.equal(repeatedExit(entriesSince(lines.slice(0, 3), 0)), undefined);
  assert.equal(repeatedExit(entriesSince(lines, 0))?.process, 'containerd');
  assert.equal(repeatedExit(entriesSince(lines, Date.now() + 1000)), undefined);
});
