/**
 * Writes `null` for the unset fields that Go serializes as `null`, because scripts and generated clients
 * expect that. The nulls appear in the stored JSON and therefore in responses, but never in parsed objects.
 */
import type { KubeObject } from '@kubelab/api';
import { parseExactJson } from '@kubelab/api/server';

type Fields = Record<string, unknown>;

/**
 * A tree of field names, in which `true` marks a field that is written as `null`. If a field holds a list,
 * its subtree applies to each element.
 */
interface Places {
  readonly [field: string]: true | Places;
}

const PROBED = { status: { conditions: { lastProbeTime: true, lastTransitionTime: true } } } as const;
const PLACES: Readonly<Record<string, Places>> = {
  'v1 Pod': PROBED,
  'v1 PersistentVolumeClaim': PROBED,
  'v1 Namespace': { status: { conditions: { lastTransitionTime: true } } },
  'v1 Event': { eventTime: true, firstTimestamp: true, lastTimestamp: true },
  'events.k8s.io/v1 Event': {
    eventTime: true,
    deprecatedFirstTimestamp: true,
    deprecatedLastTimestamp: true,
  },
  'discovery.k8s.io/v1 EndpointSlice': { endpoints: true, ports: true },
};

/**
 * Returns the object with `null` in the unset fields that Go serializes as `null`. Does not modify its
 * argument.
 */
export function withNulls(object: KubeObject): KubeObject {
  const places = PLACES[`${object.apiVersion} ${object.kind}`];
  return places === undefined ? object : (filled(object, places) as KubeObject);
}

export function parseWithoutNulls(text: string): KubeObject {
  const object = parseExactJson(text) as KubeObject;
  const places = PLACES[`${object.apiVersion} ${object.kind}`];
  if (places !== undefined) dropNulls(object, places);
  return object;
}

function filled(value: unknown, places: Places): unknown {
  if (Array.isArray(value)) return value.map((item) => filled(item, places));
  if (typeof value !== 'object' || value === null) return value;
  const copy: Fields = { ...value };
  for (const field in places) {
    const below = places[field] ?? true;
    const inner = copy[field];
    if (below !== true) copy[field] = filled(inner, below);
    else if (inner === undefined || (Array.isArray(inner) && inner.length === 0)) copy[field] = null;
  }
  return copy;
}

function dropNulls(value: unknown, places: Places): void {
  if (Array.isArray(value)) for (const item of value) dropNulls(item, places);
  else if (typeof value === 'object' && value !== null) {
    const fields = value as Fields;
    for (const field in places) {
      const below = places[field] ?? true;
      if (below !== true) dropNulls(fields[field], below);
      else if (fields[field] === null) delete fields[field];
    }
  }
}
