import type { GoField, GoTypes } from './go-types.ts';
import { type Definition, type Property, refTarget, type Swagger } from './swagger.ts';

/**
 * One field in `generated/schema.json`. To keep the table small, a scalar field is written as just its type
 * name (`"string"`, `"int32"`), and only other fields are written as objects. A `*` before the type name
 * means that the zero value differs from an unset field, as with a Go pointer.
 */
export type FieldRow = string | FieldObject;

export interface FieldObject {
  type: string;
  ref?: string;
  items?: FieldRow;
  listType?: string;
  listMapKeys?: readonly string[];
  mapType?: string;
  mergeKey?: string;
  patchStrategy?: string;
}

/** One definition of `generated/schema.json`. */
export interface DefinitionRow {
  /** The full name in OpenAPI documents. */
  id: string;
  fields: Record<string, FieldRow>;
  required?: readonly string[];
  /** The fields that Go serializes even when they are not set, each with the value that it then writes. */
  zeros?: Record<string, unknown>;
  /**
   * The defaults that upstream declares in its types. Server-side apply uses them for the keys that a list
   * element leaves out.
   */
  defaults?: Record<string, unknown>;
  /** The feature gates that each field needs. */
  gates?: Record<string, readonly string[]>;
  gvk?: readonly (readonly [group: string, version: string, kind: string])[];
  mapType?: string;
}

/** Definitions that stand for scalars instead of objects with fields. */
const SCALARS: Readonly<Record<string, string>> = {
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSON': 'json',
  'io.k8s.apimachinery.pkg.api.resource.Quantity': 'quantity',
  'io.k8s.apimachinery.pkg.apis.meta.v1.FieldsV1': 'any',
  'io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime': 'micro-time',
  'io.k8s.apimachinery.pkg.apis.meta.v1.Patch': 'any',
  'io.k8s.apimachinery.pkg.apis.meta.v1.Time': 'time',
  'io.k8s.apimachinery.pkg.runtime.RawExtension': 'any',
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': 'int-or-string',
};

/** Values that are either a schema or something simpler: a boolean or a list. */
const SCHEMA_OR_ANY = /\.JSONSchemaPropsOr\w+$/;
const SCHEMA = 'JSONSchemaProps';

/**
 * Corrections to upstream's `+featureGate` markers, where one is missing or differs from what upstream's API
 * server does.
 */
const CORRECTED_GATES: Readonly<Record<string, readonly string[]>> = {
  'ContainerStatus.stopSignal': [],
  'DeploymentStatus.terminatingReplicas': ['DeploymentReplicaSetTerminatingReplicas'],
  'Lifecycle.stopSignal': ['ContainerStopSignals'],
  'ReplicaSetStatus.terminatingReplicas': ['DeploymentReplicaSetTerminatingReplicas'],
  'TopologySpreadConstraint.matchLabelKeys': ['MatchLabelKeysInPodTopologySpread'],
  // The rules of a PersistentVolumeClaim drop the whole reference, because it would otherwise name a local
  // object.
  'TypedObjectReference.namespace': [],
  'VolumeProjection.podCertificate': ['PodCertificateRequest'],
};

export function isScalar(id: string): boolean {
  return Object.hasOwn(SCALARS, id) || SCHEMA_OR_ANY.test(id);
}

/** Builds the compact schema table, which maps short names to definitions. */
export function schemaTable(
  swagger: Swagger,
  go: GoTypes,
  names: ReadonlyMap<string, string>,
): Record<string, DefinitionRow> {
  const table: Record<string, DefinitionRow> = {};
  for (const [id, name] of names) {
    if (isScalar(id)) continue;
    table[name] = definitionRow(id, swagger.definitions[id] ?? {}, go.fieldsOf(id), names);
  }
  return table;
}

function definitionRow(
  id: string,
  definition: Definition,
  goFields: readonly GoField[],
  names: ReadonlyMap<string, string>,
): DefinitionRow {
  const fields: DefinitionRow['fields'] = {};
  const zeros: Record<string, unknown> = {};
  const defaults: Record<string, unknown> = {};
  const gates: Record<string, readonly string[]> = {};
  for (const [name, property] of Object.entries(definition.properties ?? {})) {
    const go = goFields.find((field) => field.name === name);
    if (go === undefined) throw new Error(`the Go types have no field ${id}.${name}`);
    const row = fieldRow(property, names);
    const isRequired = definition.required?.includes(name) === true;
    const keepsZero = go.isPointer || (!isRequired && !go.options.includes('omitempty'));
    fields[name] = typeof row === 'string' && keepsZero ? `*${row}` : row;
    const zero = zeroOf(go, typeOf(property));
    if (zero !== undefined) zeros[name] = zero;
    if (go.defaultText !== undefined) defaults[name] = JSON.parse(go.defaultText);
    const needed = CORRECTED_GATES[`${names.get(id)}.${name}`] ?? go.gates;
    if (needed.length > 0) gates[name] = needed;
  }
  const fromGo = Object.entries({ zeros, defaults, gates }).filter(
    ([, facts]) => Object.keys(facts).length > 0,
  );
  const gvks = definition['x-kubernetes-group-version-kind'];
  const mapType = definition['x-kubernetes-map-type'];
  return {
    id,
    fields,
    ...(definition.required === undefined ? {} : { required: definition.required }),
    ...Object.fromEntries(fromGo),
    // DeleteOptions and WatchEvent are registered in every group, so only kinds with a single group and
    // version get a `gvk`.
    ...(gvks?.length === 1 ? { gvk: gvks.map((g) => [g.group, g.version, g.kind] as const) } : {}),
    ...(mapType === undefined ? {} : { mapType }),
  };
}

/**
 * The JSON of an empty value, for the types that are structs in Go. `omitempty` has no effect on a struct.
 */
const STRUCT_ZEROS: Readonly<Record<string, unknown>> = {
  any: null,
  'int-or-string': 0,
  'micro-time': null,
  object: {},
  quantity: '0',
  time: null,
};
const SCALAR_ZEROS: Readonly<Record<string, unknown>> = {
  boolean: false,
  double: 0,
  int32: 0,
  int64: 0,
  string: '',
};

/** Returns the JSON value that Go writes for a field that is not set, or undefined if it omits the field. */
function zeroOf({ isPointer, options }: GoField, type: string): unknown {
  if (options.includes('omitzero')) return undefined;
  if (!isPointer && type in STRUCT_ZEROS) return STRUCT_ZEROS[type];
  if (options.includes('omitempty')) return undefined;
  return isPointer ? null : (SCALAR_ZEROS[type] ?? null);
}

export function fieldRow(property: Property, names: ReadonlyMap<string, string>): FieldRow {
  const row: FieldObject = { type: typeOf(property) };
  const target = refTarget(property);
  if (row.type === 'object' && target !== undefined) row.ref = shortNameOf(target, names);
  if (row.type === 'object-or-any') row.ref = SCHEMA;
  const items = property.items ?? property.additionalProperties;
  if (items !== undefined) row.items = fieldRow(items, names);
  const extensions = {
    listType: property['x-kubernetes-list-type'],
    listMapKeys: property['x-kubernetes-list-map-keys'],
    mapType: property['x-kubernetes-map-type'],
    mergeKey: property['x-kubernetes-patch-merge-key'],
    patchStrategy: property['x-kubernetes-patch-strategy'],
  };
  for (const [key, value] of Object.entries(extensions)) {
    if (value !== undefined) Object.assign(row, { [key]: value });
  }
  return Object.keys(row).length === 1 ? row.type : row;
}

function typeOf(property: Property): string {
  const target = refTarget(property);
  if (target !== undefined && SCHEMA_OR_ANY.test(target)) return 'object-or-any';
  if (target !== undefined) return SCALARS[target] ?? 'object';
  if (property.items !== undefined) return 'array';
  if (property.additionalProperties !== undefined) return 'map';
  if (property.type === 'integer') return property.format === 'int64' ? 'int64' : 'int32';
  if (property.type === 'string') return property.format === 'byte' ? 'bytes' : 'string';
  if (property.type === 'number') return 'double';
  if (property.type === 'object') return 'any';
  return property.type ?? 'any';
}

function shortNameOf(id: string, names: ReadonlyMap<string, string>): string {
  const name = names.get(id);
  if (name === undefined) throw new Error(`${id} has no short name`);
  return name;
}
