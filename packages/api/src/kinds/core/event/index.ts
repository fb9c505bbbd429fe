import { invalid, ratcheted, required } from '../../../field-errors.ts';
import type { Event } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { pathSegmentErrors } from '../../../names.ts';
import { ageOf } from '../../shared/age.ts';
import { type Errors, qualifiedName, requiredAs } from '../../shared/checks.ts';
import { neverCounted } from '../../shared/quota.ts';
import { columns, UNKNOWN } from '../../shared/table.ts';
import { eventFields } from './fields.ts';

export const eventRules: KindRules<Event> = {
  allowsCreateOnUpdate: true,
  nameErrors: pathSegmentErrors,
  acceptsAnyFinalizer: true,
  validate: (event) => ratcheted(validateEvent(event)),
  deletion: { dependents: 'none' },
  fields: eventFields,
  quota: neverCounted,
  printer: {
    columns: columns(
      'Last Seen',
      'Type',
      'Reason',
      'Object',
      '|Subobject',
      '|Source',
      'Message',
      '|First Seen',
      '|Count',
      '|Name',
    ).map((column) => ({ ...column, format: column.name === 'Name' ? 'name' : '' })),
    cells: (event, nowMs) => {
      const first = ageOf(event.firstTimestamp || event.eventTime, nowMs);
      return [
        lastSeen(event, first, nowMs),
        event.type ?? '',
        event.reason ?? '',
        target(event),
        event.involvedObject?.fieldPath ?? '',
        source(event),
        (event.message ?? '').trim(),
        first,
        // An `events.k8s.io` event that occurred only once has no count, so default to 1.
        event.series?.count ?? (event.count || 1),
        event.metadata.name,
      ];
    },
  },
};

const WORD_BYTES_MAX = 128;
const MESSAGE_BYTES_MAX = 1024;

/**
 * An event with an `eventTime` follows the newer format, which requires more fields but allows a different
 * namespace from its object.
 */
function* validateEvent(event: Event): Errors {
  const about = event.involvedObject?.namespace ?? '';
  const { namespace } = event.metadata;
  const isHome = event.eventTime
    ? about !== '' || namespace === 'default' || namespace === 'kube-system'
    : namespace === (about || 'default');
  if (!isHome) yield invalid('involvedObject.namespace', about, 'does not match event.namespace');
  if (!event.eventTime) return;
  yield* requiredAs(qualifiedName, 'reportingComponent', event.reportingComponent);
  for (const field of ['reportingInstance', 'action', 'reason', 'message'] as const) {
    const bytesMax = field === 'message' ? MESSAGE_BYTES_MAX : WORD_BYTES_MAX;
    if (!event[field] && field !== 'message') yield required(field);
    if (Buffer.byteLength(event[field] ?? '') > bytesMax)
      yield invalid(field, '', `can have at most ${bytesMax} characters`);
  }
}

function lastSeen(event: Event, first: string, nowMs: number): string {
  if (event.series !== undefined) return ageOf(event.series.lastObservedTime, nowMs);
  const last = ageOf(event.lastTimestamp, nowMs);
  return last === UNKNOWN ? first : last;
}

/** Formats the event's involved object, such as `pod/web-0`. */
function target({ involvedObject }: Event): string {
  const kind = (involvedObject?.kind ?? '').toLowerCase();
  return involvedObject?.name ? `${kind}/${involvedObject.name}` : kind;
}

/** Formats the event's source component and host, such as `kubelet, node-1`. */
function source(event: Event): string {
  const component = event.source?.component || event.reportingComponent || '';
  const host = event.source?.host || event.reportingInstance || '';
  return host === '' ? component : `${component}, ${host}`;
}
