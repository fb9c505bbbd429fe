import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import type { Channel } from '@kubelab/rpc/client';
import { DraHealth } from './dra-health.ts';

const service = 'v1.DRAResourceHealth';

test('a DRA device health report expires after healthCheckTimeoutSeconds, or 30 s by default', async () => {
  const clock = new FakeClock();
  const stream = new EventEmitter();
  const channel = { serverStream: () => stream } as unknown as Channel;
  let changes = 0;
  const health = new DraHealth({ channel, service, clock, onChange: () => changes++ });
  const seconds = { quick: 5, usual: 0, wrong: -1, slow: 300n };
  stream.emit('data', {
    devices: Object.entries(seconds).map(([deviceName, healthCheckTimeoutSeconds]) => ({
      device: { poolName: 'p', deviceName },
      health: 1,
      healthCheckTimeoutSeconds,
    })),
  });
  const healthyAfter = async (ms: number) => {
    await clock.advance(ms);
    return Object.keys(seconds).filter((name) => health.of('p', name)?.health === 'Healthy');
  };
  assert.deepEqual(await healthyAfter(29_000), ['usual', 'wrong', 'slow']);
  assert.deepEqual(await healthyAfter(270_000), ['slow']);
  assert.deepEqual(await healthyAfter(1000), []);
  assert.equal(changes, 4);
});

test("a change to a device's health message is reported, and the message is truncated to 1024 bytes", () => {
  const stream = new EventEmitter();
  const channel = { serverStream: () => stream } as unknown as Channel;
  let changes = 0;
  const health = new DraHealth({ channel, service, clock: new FakeClock(), onChange: () => changes++ });
  const report = (message: string) => {
    stream.emit('data', { devices: [{ device: { poolName: 'p', deviceName: 'd' }, health: 2, message }] });
    return health.of('p', 'd');
  };
  assert.deepEqual(report(''), { health: 'Unhealthy' });
  assert.deepEqual(report('too hot'), { health: 'Unhealthy', message: 'too hot' });
  assert.equal(report('°'.repeat(600))?.message, `${'°'.repeat(510)}...`);
  assert.equal(changes, 3);
});
