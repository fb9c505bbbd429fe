/**
 * Converts between `events.k8s.io/v1` events and core events. They contain the same data under different
 * field names; in `events.k8s.io/v1`, the legacy fields have the prefix `deprecated`.
 */
import type { KubeObject } from '../../../meta.ts';

/** Maps `events.k8s.io/v1` field names to core Event field names. */
const RENAMED = {
  regarding: 'involvedObject',
  note: 'message',
  reportingController: 'reportingComponent',
  deprecatedSource: 'source',
  deprecatedFirstTimestamp: 'firstTimestamp',
  deprecatedLastTimestamp: 'lastTimestamp',
  deprecatedCount: 'count',
} as const;
const NEW_NAMES = new Map(Object.entries(RENAMED).map(([name, core]) => [core as string, name]));

export function toCoreEvent(event: KubeObject): KubeObject {
  return renamed(event, new Map(Object.entries(RENAMED)), 'v1');
}

export function fromCoreEvent(event: KubeObject): KubeObject {
  return renamed(event, NEW_NAMES, 'events.k8s.io/v1');
}

function renamed(event: KubeObject, names: ReadonlyMap<string, string>, apiVersion: string): KubeObject {
  const fields = Object.entries(event).map(([name, value]): [string, unknown] => [
    names.get(name) ?? name,
    value,
  ]);
  // The cast is safe, because only the field names have changed.
  return { ...Object.fromEntries(fields), apiVersion } as unknown as KubeObject;
}
