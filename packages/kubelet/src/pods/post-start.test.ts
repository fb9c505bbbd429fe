import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerRecord } from '../runtime/types.ts';
import type { PodDeps } from './deps.ts';
import { postStart } from './start-container.ts';

const DAY_MS = 24 * 60 * 60_000;
const record = { id: 'c1', name: 'web' } as ContainerRecord;

/** Sets up a container with a postStart hook that exits with `exitCode`. */
function hookThatEnds(exitCode: number) {
  const calls: [string, ...unknown[]][] = [];
  const runtime = {
    isHollow: false,
    async execSync(_id: string, command: readonly string[], timeoutMs: number) {
      calls.push(['exec', command[0], timeoutMs > DAY_MS]);
      return { exitCode, output: 'no disk', timedOut: false };
    },
    stopContainer: async (id: string, graceSeconds: number) => void calls.push(['stop', id, graceSeconds]),
  };
  const event = (_pod: unknown, _type: string, reason: string) => void calls.push(['event', reason]);
  const input = {
    pod: { metadata: {}, spec: { terminationGracePeriodSeconds: 7 } },
    action: {
      container: { spec: { name: 'web', lifecycle: { postStart: { exec: { command: ['prepare'] } } } } },
    },
    runtime: { sandboxes: [{ ip: '10.0.0.1' }] },
  };
  return {
    calls,
    run: () => postStart({ runtime, event } as unknown as PodDeps, input as never, record),
  };
}

test('a postStart hook has no timeout', async () => {
  const { calls, run } = hookThatEnds(0);
  await run();
  assert.deepEqual(calls, [['exec', 'prepare', true]]);
});

test('a failed postStart hook kills its container and is reported as the reason', async () => {
  const { calls, run } = hookThatEnds(1);
  await assert.rejects(run(), { name: 'StartError', message: /no disk/ });
  assert.deepEqual(calls.slice(1), [
    ['event', 'FailedPostStartHook'],
    ['stop', 'c1', 7],
  ]);
});
