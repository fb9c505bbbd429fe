import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { loadProto } from '@kubelab/rpc';
import type { Channel } from '@kubelab/rpc/client';
import type { RuntimeEvent } from '../../core/runtime.ts';
import { watchEvents } from './events.ts';

test('an exit is reported only once the runtime shows the container as stopped, and never for an exec process', async () => {
  const clock = new FakeClock();
  const stream = Object.assign(new EventEmitter(), { cancel: () => stream.emit('end') });
  const channel = { serverStream: () => stream } as unknown as Channel;
  const told: RuntimeEvent[] = [];
  let isRunning = true;
  const stop = new AbortController();
  const done = watchEvents(
    {
      channel,
      clock,
      podUidOf: async () => 'uid',
      listStates: async () => [],
      isRunning: async () => isRunning,
    },
    (event) => told.push(event),
    stop.signal,
  );
  const exit = loadProto('containerd-events').message('containerd.services.events.v1.TaskExit');
  const ends = (id: string) =>
    stream.emit('data', { topic: '/tasks/exit', event: { value: exit.encode({ containerId: 'web', id }) } });
  ends('a-command');
  ends('web');
  await clock.advance(15);
  assert.deepEqual(told, []);
  isRunning = false;
  await clock.advance(100);
  await eventually('the event', () => told.length > 0);
  assert.deepEqual(told, [{ type: 'died', podUid: 'uid', id: 'web' }]);
  stop.abort();
  await done;
});
