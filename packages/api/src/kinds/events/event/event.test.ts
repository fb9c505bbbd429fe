import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventsV1Event } from '../../../generated/types.ts';
import { newEventRules } from './index.ts';

test('only the series of an events.k8s.io Event can change', () => {
  const conversion = newEventRules.conversions?.['events.k8s.io/v1'];
  const event = (fields: object) => ({ metadata: { name: 'e' }, note: 'a', ...fields }) as EventsV1Event;
  const fieldsOf = (fields: object) =>
    [...(conversion?.validateUpdate?.(event(fields), event({})) ?? [])].map(({ field }) => field);
  assert.deepEqual(fieldsOf({ series: { count: 2, lastObservedTime: 't' } }), []);
  assert.deepEqual(fieldsOf({ series: { count: 1, lastObservedTime: 't' }, note: 'b' }), [
    'series.count',
    'message',
  ]);
});
