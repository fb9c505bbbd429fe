import { invalid, required } from '../../../field-errors.ts';
import type { EventsV1Event } from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { newEventFields } from '../../core/event/fields.ts';
import { dnsSubdomain, type Errors, qualifiedName, requiredAs } from '../../shared/checks.ts';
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

const conversion = {
  fromStored: fromCoreEvent,
  toStored: toCoreEvent,
  validateNew: validateNewEvent,
  validateUpdate: validateEventUpdate,
};

/**
 * These events are stored as core events. Defaults, validation and columns are applied after the conversion.
 */
export const newEventRules: KindRules = {
  allowsCreateOnUpdate: true,
  conversions: { 'events.k8s.io/v1': conversion },
  deletion: { dependents: 'none' },
  fields: newEventFields,
  quota: neverCounted,
};

/**
 * Validates a new `events.k8s.io/v1` event. The action and the reporting fields are required, and the
 * deprecated fields must be empty.
 */
function* validateNewEvent(event: Partial<EventsV1Event>): Errors {
  if (event.metadata?.name) yield* dnsSubdomain('metadata.name', event.metadata.name);
  yield* validateSeries(event);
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

function* validateSeries({ series }: Partial<EventsV1Event>): Errors {
  if (series === undefined) return;
  if (series.count < 2) yield invalid('series.count', '', 'should be at least 2');
  if (!series.lastObservedTime) yield required('series.lastObservedTime');
}

/**
 * The fields that an update cannot change, each with its name in error messages. Only `series` records a
 * repetition.
 */
const FIXED = {
  regarding: 'involvedObject',
  reason: 'reason',
  note: 'message',
  ...DEPRECATED,
  type: 'type',
  eventTime: 'eventTime',
  action: 'action',
  related: 'related',
  reportingController: 'reportingController',
  reportingInstance: 'reportingInstance',
} as const;

function* validateEventUpdate(event: Partial<EventsV1Event>, old: Partial<EventsV1Event>): Errors {
  if (!semanticEqual(event.series, old.series)) yield* validateSeries(event);
  for (const field of Object.keys(FIXED) as (keyof typeof FIXED)[])
    if (!semanticEqual(event[field] || {}, old[field] || {}))
      yield invalid(FIXED[field], event[field], 'field is immutable');
}
