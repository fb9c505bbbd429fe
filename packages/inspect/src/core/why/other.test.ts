import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnose } from './explain.ts';
import { gather } from './gather.ts';
import type { Read } from './kinds.ts';

/**
 * Diagnoses a custom resource that has the same kind name as a built-in kind, in an otherwise empty cluster.
 */
async function ask(status: unknown, events: readonly object[] = []) {
  const subject = { group: 'a.io', version: 'v1', resource: 'pods', kind: 'Pod', namespace: 'n', name: 'x' };
  const object = { metadata: { name: 'x', namespace: 'n', uid: 'u', generation: 2 }, status };
  const read: Read = async <T>(path: string) =>
    (path.endsWith('/x')
      ? object
      : { groups: [], resources: [], items: path.includes('/events?') ? events : [] }) as T;
  const { outcome, explanation } = diagnose(await gather(read, subject, 0));
  return explanation?.cause ?? outcome;
}

test('conditions such as Ready=False and Degraded=True are reported as problems', async () => {
  const having = (type: string, status: string) => ({ conditions: [{ type, status }] });
  for (const type of ['Ready', 'Synced', 'Running', 'NoErrors', 'ResolvedRefs']) {
    assert.equal(await ask(having(type, 'False')), 'condition', type);
    assert.equal(await ask({ parents: [having(type, 'False')] }), 'condition', type);
    assert.equal(await ask(having(type, 'True')), 'unknown', type);
  }
  for (const type of [
    'Degraded',
    'Stalled',
    'ReconcileError',
    'Failed',
    'NotReady',
    'Conflicted',
    'Failing',
  ]) {
    assert.equal(await ask(having(type, 'True')), 'condition', type);
    assert.equal(await ask(having(type, 'False')), 'unknown', type);
  }
  for (const type of ['Progressing', 'Reconciling', 'RestartRequired'])
    for (const status of ['True', 'False']) assert.equal(await ask(having(type, status)), 'unknown', type);
});

test('kubelab why reports an outdated observedGeneration, and Warning events of an object that is not yet Ready', async () => {
  const events = [
    { metadata: {}, involvedObject: { uid: 'u' }, type: 'Warning', lastTimestamp: '2026-01-01T00:00:00Z' },
  ];
  const ready = { type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:01:00Z' };
  assert.equal(await ask({}, events), 'warning');
  assert.equal(await ask({ conditions: [ready] }, events), 'unknown');
  assert.equal(await ask({ observedGeneration: 1 }), 'controller');
  assert.equal(await ask({ observedGeneration: 2 }), 'unknown');
});

test('WHY-1 kubelab why reports an object with a missing or malformed status as unknown, not healthy', async () => {
  for (const status of [
    undefined,
    null,
    'up',
    7,
    [],
    { conditions: {} },
    { conditions: [null, 1, 'a', { type: 2 }] },
  ])
    assert.equal(await ask(status), 'unknown');
});
