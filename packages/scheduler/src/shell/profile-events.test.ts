import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pod } from '../testing/fixtures.ts';
import { recorderByProfile } from './profile-events.ts';

test("the source of a pod's event is its profile, or the first profile if the pod has another scheduler", () => {
  const sources: string[] = [];
  const events = recorderByProfile(['first', 'second'], (name) => ({ event: () => void sources.push(name) }));
  for (const schedulerName of ['second', 'first', 'other'])
    events.event(pod('web', { spec: { schedulerName } }).pod, 'Normal', 'Scheduled', '');
  assert.deepEqual(sources, ['second', 'first', 'first']);
});
