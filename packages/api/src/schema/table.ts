/**
 * The schema table with the fields of every definition in the API. Decoding, pruning, strategic merge,
 * server-side apply and OpenAPI are all based on it. Definitions are identified by their short TypeScript
 * names (`Pod`, `DiscoveryV1EndpointPort`).
 */
import { must } from '@kubelab/component-base';
import rows from '../generated/schema.json' with { type: 'json' };
import { groupVersion } from '../meta.ts';

export type ScalarType =
  | 'string'
  | 'boolean'
  | 'int32'
  | 'int64'
  | 'double'
  /** Base64 text. */
  | 'bytes'
  | 'quantity'
  | 'time'
  | 'micro-time'
  | 'int-or-string'
  /** An arbitrary JSON object, such as a RawExtension or FieldsV1. */
  | 'any'
  /** Any JSON value, including zero values. Used for fields such as a schema's `default`. */
  | 'json';

export interface Field {
  /**
   * `object-or-any` accepts either an object of the definition `ref` or a simpler value, such as the boolean
   * in `additionalProperties: false`.
   */
  readonly type: ScalarType | 'object' | 'object-or-any' | 'array' | 'map';
  /** For `object` and `object-or-any`: the definition's name. */
  readonly ref: string | undefined;
  /** For `array` and `map`: the type of the elements. */
  readonly items: Field | undefined;
  /** Whether a zero value is different from an unset field, as with `replicas: 0`. */
  readonly zeroIsValue: boolean;
  /** For server-side apply: how the elements of the list are owned. */
  readonly listType: 'atomic' | 'set' | 'map' | undefined;
  readonly listMapKeys: readonly string[];
  /** For custom resources: the default values of the list's map keys. */
  readonly keyDefaults?: Readonly<Record<string, unknown>>;
  readonly mapType: 'atomic' | 'granular' | undefined;
  /** For strategic merge: the field that identifies an element. */
  readonly mergeKey: string | undefined;
  /** For strategic merge: `merge`, `replace`, `retainKeys`. */
  readonly patchStrategies: readonly string[];
}

/**
 * The schema type of a value within an object: either a field, or the root object, which only has a
 * definition name.
 */
export type Place = Field | { readonly type: 'object'; readonly ref: string };

export interface Definition {
  readonly name: string;
  /** `io.k8s.api.core.v1.Pod`. */
  readonly id: string;
  readonly fields: ReadonlyMap<string, Field>;
  readonly required: ReadonlySet<string>;
  /**
   * For built-in types: the fields that Go serializes even when they are not set, each with the value that it
   * then writes.
   */
  readonly zeros?: ReadonlyMap<string, unknown>;
  /**
   * For built-in types: the defaults that upstream declares in the type itself, such as a port's protocol.
   */
  readonly defaults?: Readonly<Record<string, unknown>> | undefined;
  /** For built-in types: the feature gates that each field needs. */
  readonly gates?: Readonly<Record<string, readonly string[]>> | undefined;
  /** For kinds: their group, version and kind. */
  readonly gvk: { readonly group: string; readonly version: string; readonly kind: string } | undefined;
  readonly mapType: 'atomic' | 'granular' | undefined;
  /** For custom resources that preserve unknown fields: the type of fields that are not declared. */
  readonly rest?: Field | undefined;
  /** For custom resources: converts an object to its canonical form by the resource's own schema. */
  readonly conform?: (
    object: Readonly<Record<string, unknown>>,
    options?: { readonly keepsNulls?: boolean },
  ) => Conformed;
  /** For custom resources: the schema in OpenAPI documents, and the definitions to which it refers. */
  readonly openapi?: () => { readonly schema: Record<string, unknown>; readonly uses: readonly string[] };
}

export interface Conformed {
  readonly object: Record<string, unknown>;
  /**
   * One message per unknown field, such as `unknown field "spec.foo"`, in the order found. Limited to
   * STRICT_ERRORS_MAX entries.
   */
  readonly unknown: string[];
}

/** The format of the rows in the file; see `scripts/generate-api/schema.ts`. */
interface FieldObject {
  readonly type: string;
  readonly ref?: string;
  readonly items?: FieldRow;
  readonly listType?: string;
  readonly listMapKeys?: readonly string[];
  readonly mapType?: string;
  readonly mergeKey?: string;
  readonly patchStrategy?: string;
}
type FieldRow = string | FieldObject;
interface DefinitionRow {
  readonly id: string;
  readonly fields: Readonly<Record<string, FieldRow>>;
  readonly required?: readonly string[];
  readonly zeros?: Readonly<Record<string, unknown>>;
  readonly defaults?: Readonly<Record<string, unknown>>;
  readonly gates?: Readonly<Record<string, readonly string[]>>;
  readonly gvk?: readonly (readonly string[])[];
  readonly mapType?: string;
}

// The cast replaces the type that TypeScript infers for the JSON, which would have a property for each of the
// 500 definitions.
const table = new Map(Object.entries(rows as unknown as Record<string, DefinitionRow>));
const built = new Map<string, Definition>();
const scalars = new Map<string, Field>();

/** Definitions of custom resources, which may be added and removed. Each is created on first use. */
const custom = new Map<string, () => Definition>();

/**
 * Registers a custom resource's definition. Names must never be reused, because other code may still
 * reference the earlier definition.
 */
export function addDefinition(name: string, make: () => Definition): void {
  custom.set(name, make);
}

export function removeDefinition(name: string): void {
  custom.delete(name);
  built.delete(name);
}

export function hasDefinition(name: string): boolean {
  return table.has(name) || custom.has(name);
}

/** Built once per process from the constant schema table. */
let byType: ReadonlyMap<string, string> | undefined;

/** Returns the name of a built-in kind's definition. */
export function definitionNameFor(apiVersion: string, kind: string): string | undefined {
  byType ??= new Map(
    [...table].flatMap(([name, { gvk = [] }]) =>
      gvk.map(([group = '', version = '', of = '']) => [`${groupVersion(group, version)} ${of}`, name]),
    ),
  );
  return byType.get(`${apiVersion} ${kind}`);
}

export function definitionNames(): string[] {
  return [...table.keys()];
}

/** Returns the named definition, building it on first use. Throws if the name is unknown. */
export function definitionOf(name: string): Definition {
  const known = built.get(name);
  if (known !== undefined) return known;
  const make = custom.get(name);
  const definition = make?.() ?? buildDefinition(name, must(table.get(name), `definition ${name}`));
  built.set(name, definition);
  return definition;
}

function buildDefinition(name: string, row: DefinitionRow): Definition {
  const fields = new Map(Object.entries(row.fields).map(([field, value]) => [field, buildField(value)]));
  const [group = '', version = '', kind = ''] = row.gvk?.[0] ?? [];
  return {
    name,
    id: row.id,
    fields,
    required: new Set(row.required),
    zeros: new Map(Object.entries(row.zeros ?? {})),
    defaults: row.defaults,
    gates: row.gates,
    gvk: row.gvk === undefined ? undefined : { group, version, kind },
    mapType: row.mapType as Definition['mapType'],
  };
}

function buildField(row: FieldRow): Field {
  if (typeof row !== 'string') return fieldOf(row, false);
  const known = scalars.get(row);
  if (known !== undefined) return known;
  const field = fieldOf({ type: row.replace('*', '') }, row.startsWith('*'));
  scalars.set(row, field);
  return field;
}

function fieldOf(row: FieldObject, zeroIsValue: boolean): Field {
  return {
    type: row.type as Field['type'],
    ref: row.ref,
    items: row.items === undefined ? undefined : buildField(row.items),
    zeroIsValue,
    listType: row.listType as Field['listType'],
    listMapKeys: row.listMapKeys ?? [],
    mapType: row.mapType as Field['mapType'],
    mergeKey: row.mergeKey,
    patchStrategies: row.patchStrategy?.split(',') ?? [],
  };
}
