import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import type { Channel } from '@kubelab/rpc/client';
import { DraHealth } from './dra-health.ts';

test('a device’s health holds for the time that its driver names, and else for 30 s', async () => {
  const clock = new FakeClock();
  const stream = new EventEmitter();
  const channel = { serverStream: () => stream } as unknown as Channel;
  let changes = 0;
  const health = new DraHealth({ channel, clock, onChange: () => changes++ });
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
    return Object.keys(seconds).filter((name) => health.of('p', name) === 'Healthy');
  };
  assert.deepEqual(await healthyAfter(29_000), ['usual', 'wrong', 'slow']);
  assert.deepEqual(await healthyAfter(270_000), ['slow']);
  assert.deepEqual(await healthyAfter(1000), []);
  assert.equal(changes, 4);
});
