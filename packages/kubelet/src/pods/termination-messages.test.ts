import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PodObject, PodSnapshot } from '../core/types.ts';
import { testPod } from '../testing/test-kubelet.ts';
import type { PodDeps } from './deps.ts';
import { readTerminationMessages } from './termination-messages.ts';

test('the messages of a crash-looping container do not accumulate', async () => {
  const terminationMessage = async (_uid: string, _name: string, attempt: number) => `run ${attempt}`;
  const deps = { volumes: { terminationMessage } } as PodDeps;
  const messages = new Map<string, string>();

  for (let last = 1; last <= 5; last++) {
    const containers = [last, last - 1].map((attempt) => ({ id: `c${attempt}`, attempt, state: 'exited' }));
    const snapshot = { sandboxes: [], containers } as unknown as PodSnapshot;
    await readTerminationMessages(deps, testPod('p') as PodObject, snapshot, messages);
  }

  assert.deepEqual(Object.fromEntries(messages), { c4: 'run 4', c5: 'run 5' });
});
