/**
 * Converts between `resource.k8s.io/v1` and `v1beta1`, which nests the fields of requests and devices
 * differently.
 */
import type { Conversion } from '../../kind-rules.ts';
import type { KubeObject } from '../../meta.ts';

type Fields = Record<string, unknown>;
type Change = (part: Fields) => Fields;

/** Request fields that are nested under `exactly` in v1, but are set directly on the request in v1beta1. */
const EXACT = [
  'deviceClassName',
  'selectors',
  'allocationMode',
  'count',
  'adminAccess',
  'tolerations',
  'capacity',
];

/** In v1beta1, an empty string or zero means that the field is unset. */
const isSet = (value: unknown): boolean => value !== undefined && value !== '' && value !== 0;

const flatRequest: Change = ({ exactly, ...request }) => ({ ...request, ...(exactly as Fields | undefined) });
const deepRequest: Change = (request) => {
  const exactly = Object.fromEntries(
    EXACT.flatMap((key) => (isSet(request[key]) ? [[key, request[key]]] : [])),
  );
  const rest = Object.fromEntries(Object.entries(request).filter(([key]) => !EXACT.includes(key)));
  return Object.keys(exactly).length === 0 ? rest : { ...rest, exactly };
};
const flatDevice: Change = ({ basic, name }) => ({ name, ...(basic as Fields | undefined) });
const deepDevice: Change = ({ name, ...basic }) => ({ name, basic });

/**
 * Returns a copy of the object with `change` applied to each item of the list at `path`. If the list is
 * missing, nothing is changed.
 */
function changed<T extends object>(object: T, path: readonly string[], change: Change): T {
  const [key = '', ...rest] = path;
  const value = (object as Fields)[key];
  if (value === undefined || value === null) return object;
  const next = rest.length === 0 ? (value as Fields[]).map(change) : changed(value, rest, change);
  return { ...object, [key]: next };
}

function resourceVersion(kind: string, path: readonly string[], toOld: Change, toNew: Change): Conversion {
  return {
    fromStored: (object) => ({
      ...changed(object, path, toOld),
      kind,
      apiVersion: 'resource.k8s.io/v1beta1',
    }),
    toStored: (object) => ({ ...changed(object, path, toNew), kind, apiVersion: 'resource.k8s.io/v1' }),
  };
}

const REQUESTS = ['spec', 'devices', 'requests'];

const slices = resourceVersion('ResourceSlice', ['spec', 'devices'], deepDevice, flatDevice);

/** Removes an empty `nodeName` and `allNodes: false`, which mean "unset" in v1beta1. */
function withoutEmptyNodeSelection<T extends KubeObject & { spec?: Fields }>(object: T): T {
  const { spec } = object;
  if (spec === undefined) return object;
  const { nodeName, allNodes, ...others } = spec;
  return {
    ...object,
    spec: { ...others, ...(nodeName ? { nodeName } : {}), ...(allNodes ? { allNodes } : {}) },
  };
}

export const claimInV1beta1 = resourceVersion('ResourceClaim', REQUESTS, flatRequest, deepRequest);

export const claimTemplateInV1beta1 = resourceVersion(
  'ResourceClaimTemplate',
  ['spec', ...REQUESTS],
  flatRequest,
  deepRequest,
);

export const sliceInV1beta1: Conversion = {
  ...slices,
  toStored: (object) => slices.toStored(withoutEmptyNodeSelection(object)),
};
