import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../generated/types.ts';
import { applyDefaults, prepareForUpdate } from '../../../steps/prepare.ts';
import { validate } from '../../../steps/validate.ts';

const PODS = { group: '', resource: 'pods', namespaced: true, hasStatus: true };

function pod(fields: Partial<Pod>): Pod {
  const metadata = { name: 'x', namespace: 'ns', uid: 'u', creationTimestamp: '2026-01-01T00:00:00Z' };
  const made = { metadata, spec: { containers: [{ name: 'c', image: 'i' }] }, ...fields } as Pod;
  applyDefaults(PODS, made);
  return made;
}

test('a status write that omits the QoS class or an observed generation keeps the stored value', () => {
  const ready = { type: 'Ready', status: 'True' };
  const conditions = [2, 3].map((observedGeneration) => ({ ...ready, observedGeneration }));
  const old = pod({ status: { qosClass: 'BestEffort', observedGeneration: 3, conditions } });
  const sent = pod({ status: { phase: 'Running', conditions: [{ ...ready }, { ...ready }, { ...ready }] } });
  prepareForUpdate(PODS, sent, old, 'status');
  assert.deepEqual(sent.status, { ...old.status, phase: 'Running', conditions: [...conditions, ready] });
  assert.deepEqual(validate(PODS, sent, old, 'status'), []);
});
