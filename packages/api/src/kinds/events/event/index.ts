import { invalid, required } from '../../../field-errors.ts';
import type { EventsV1Event } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { newEventFields } from '../../core/event/fields.ts';
import { type Errors, qualifiedName, requiredAs } from '../../shared/checks.ts';
import { neverCounted } from '../../shared/quota.ts';
import { fromCoreEvent, toCoreEvent } from './conversion.ts';

const WORD_CHARACTERS_MAX = 128;
const NOTE_BYTES_MAX = 1024;
const DEPRECATED = {
  deprecatedFirstTimestamp: 'firstTimestamp',
  deprecatedLastTimestamp: 'lastTimestamp',
  deprecatedCount: 'count',
  deprecatedSource: 'source',
} as const;

/** These events are stored as core events. Defaults, validation and columns are applied after the conversion. */
export const newEventRules: KindRules = {
  allowsCreateOnUpdate: true,
  conversions: {
    'events.k8s.io/v1': { fromStored: fromCoreEvent, toStored: toCoreEvent, validateNew: validateNewEvent },
  },
  deletion: { dependents: 'none' },
  fields: newEventFields,
  quota: neverCounted,
};

/** Validates a new `events.k8s.io/v1` event. The action and the reporting fields are required, and the deprecated fields must be empty. */
function* validateNewEvent(event: Partial<EventsV1Event>): Errors {
  if (!event.eventTime) yield required('eventTime');
  if (event.type !== 'Normal' && event.type !== 'Warning')
    yield invalid('type', '', `has invalid value: ${event.type ?? ''}`);
  for (const [field, shown] of Object.entries(DEPRECATED)) {
    const value = event[field as keyof typeof DEPRECATED];
    const isSet = typeof value === 'object' ? Object.values(value).some(Boolean) : Boolean(value);
    if (isSet) yield invalid(shown, '', 'needs to be unset');
  }
  yield* requiredAs(qualifiedName, 'reportingController', event.reportingController);
  for (const field of ['reportingInstance', 'action', 'reason'] as const) {
    const word = event[field] ?? '';
    if (word === '') yield required(field);
    if (word.length > WORD_CHARACTERS_MAX)
      yield invalid(field, '', `can have at most ${WORD_CHARACTERS_MAX} characters`);
  }
  if (Buffer.byteLength(event.note ?? '') > NOTE_BYTES_MAX)
    yield invalid('message', '', `can have at most ${NOTE_BYTES_MAX} characters`);
}
