import type { Event } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const eventFields: FieldRules<Event> = {
  'involvedObject.kind': (e) => e.involvedObject?.kind,
  'involvedObject.namespace': (e) => e.involvedObject?.namespace,
  'involvedObject.name': (e) => e.involvedObject?.name,
  'involvedObject.uid': (e) => e.involvedObject?.uid,
  'involvedObject.apiVersion': (e) => e.involvedObject?.apiVersion,
  'involvedObject.resourceVersion': (e) => e.involvedObject?.resourceVersion,
  'involvedObject.fieldPath': (e) => e.involvedObject?.fieldPath,
  reason: (e) => e.reason,
  reportingComponent: (e) => e.reportingComponent,
  source: (e) => e.source?.component || e.reportingComponent,
  type: (e) => e.type,
};

/**
 * The selectable fields of an Event, under the names that they have in the `events.k8s.io` group. Their
 * values are read from the stored Event, which belongs to the core group.
 */
export const newEventFields: FieldRules<Event> = Object.fromEntries(
  Object.entries(eventFields)
    .filter(([field]) => field !== 'source')
    .map(([field, read]) => [
      field.replace('involvedObject', 'regarding').replace('reportingComponent', 'reportingController'),
      read,
    ]),
);
