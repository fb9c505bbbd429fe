import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differencesOf, factsOf, lineOf } from './facts.ts';

const lines = (ours: unknown, theirs: unknown) =>
  differencesOf('step', factsOf(ours), factsOf(theirs)).map(lineOf);

test('the comparison with upstream ignores generated names, times, IPs, message wording and condition order', () => {
  const [ready, scheduled] = [{ type: 'Ready' }, { type: 'PodScheduled' }];
  assert.deepEqual(
    lines(
      {
        name: 'web-85d49fd46d-mw65c',
        at: '2030-01-01T10:00:00Z',
        ip: '10.244.0.2',
        message: 'a',
        conditions: [ready, scheduled],
      },
      {
        name: 'web-6c7b5f9d8-vz8tb',
        at: '2030-01-01T10:00:07Z',
        ip: '10.244.0.9',
        message: 'b',
        conditions: [scheduled, ready],
      },
    ),
    [],
  );
});

test('the comparison with upstream reports a different value, a missing field and a missing message', () => {
  assert.deepEqual(lines({ status: { ready: 1 } }, { status: { ready: 2, active: 0, message: 'a' } }), [
    'step: status.ready | kubelab 1 | upstream 2',
    'step: status.active | kubelab (absent) | upstream 0',
    'step: status.message | kubelab (absent) | upstream <present>',
  ]);
});
