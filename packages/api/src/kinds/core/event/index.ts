import { invalid, notSupported, required } from '../../../field-errors.ts';
import type { Event } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { ageOf } from '../../shared/age.ts';
import type { Errors } from '../../shared/checks.ts';
import { neverCounted } from '../../shared/quota.ts';
import { columns, UNKNOWN } from '../../shared/table.ts';
import { eventFields } from './fields.ts';

/** Events about cluster-scoped objects are in one of these namespaces. */
const CLUSTER_EVENT_NAMESPACES = ['', 'default', 'kube-system'];

export const eventRules: KindRules<Event> = {
  allowsCreateOnUpdate: true,
  validate: validateEvent,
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

function* validateEvent(event: Event): Errors {
  const about = event.involvedObject?.namespace ?? '';
  const namespace = event.metadata.namespace ?? '';
  const isHome = about === '' ? CLUSTER_EVENT_NAMESPACES.includes(namespace) : about === namespace;
  if (!isHome) yield invalid('involvedObject.namespace', about, 'does not match event.namespace');
  if (!event.eventTime) return;
  // `events.k8s.io` events must specify the reporting controller and instance, the action and the reason.
  for (const [field, value] of [
    ['reportingController', event.reportingComponent],
    ['reportingInstance', event.reportingInstance],
    ['action', event.action],
    ['reason', event.reason],
  ] as const) {
    if (!value) yield required(field);
  }
  if (event.type !== 'Normal' && event.type !== 'Warning')
    yield notSupported('type', event.type ?? '', ['Normal', 'Warning']);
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
