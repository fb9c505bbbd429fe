import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newTerminations } from './terminations.ts';

const container = { name: 'app', image: 'i', imageID: '', ready: false, restartCount: 0 };
const ended = (containerID: string) => ({ terminated: { containerID, exitCode: 139, reason: 'Error' } });
const labels = { container_type: 'container', exit_code: '139', reason: 'Error' };

test('each container termination is counted once, whether it appears in state or in lastState', () => {
  const terminated = { containerStatuses: [{ ...container, state: ended('1') }] };
  const restarted = (id: string) => ({ containerStatuses: [{ ...container, lastState: ended(id) }] });
  assert.deepEqual(newTerminations(undefined, terminated), [labels]);
  assert.deepEqual(newTerminations(terminated, terminated), []);
  assert.deepEqual(newTerminations(terminated, restarted('1')), []);
  assert.deepEqual(newTerminations(restarted('1'), restarted('2')), [labels]);
  assert.deepEqual(newTerminations({}, { initContainerStatuses: terminated.containerStatuses }), [
    { ...labels, container_type: 'init_container' },
  ]);
});
