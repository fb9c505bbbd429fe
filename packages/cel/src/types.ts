/**
 * CEL's types. Each simple type is a singleton. Types derived from a schema also carry size limits for their
 * values.
 */
export interface CelType {
  readonly kind: TypeKind;
  /** The name of a struct, an opaque type or a type parameter. */
  readonly name: string;
  readonly params: readonly CelType[];
  /** For a struct: returns the type of a field, or undefined if there is no such field. */
  readonly field?: (name: string) => CelType | undefined;
  /** Maximum number of characters, bytes, items or entries. */
  readonly elementsMax?: number;
  /** Minimum size of a value as JSON, in bytes. */
  readonly bytesMin?: number;
  /** For a list: how its items are identified (x-kubernetes-list-type). */
  readonly listType?: 'atomic' | 'set' | 'map';
  readonly listMapKeys?: readonly string[];
  /** Whether the value may be null. */
  readonly nullable?: boolean;
}

export type TypeKind =
  | 'bool'
  | 'bytes'
  | 'double'
  | 'duration'
  | 'dyn'
  | 'error'
  | 'int'
  | 'list'
  | 'map'
  | 'null'
  | 'opaque'
  | 'param'
  | 'string'
  | 'struct'
  | 'timestamp'
  | 'type'
  | 'uint';

const simple = (kind: TypeKind): CelType => ({ kind, name: kind, params: [] });

export const DYN = simple('dyn');
export const NULL = simple('null');
export const BOOL = simple('bool');
export const INT = simple('int');
export const UINT = simple('uint');
export const DOUBLE = simple('double');
export const STRING = simple('string');
export const BYTES = simple('bytes');
export const TIMESTAMP = simple('timestamp');
export const DURATION = simple('duration');
export const ERROR = simple('error');

export const SIMPLE_TYPES: ReadonlyMap<string, CelType> = new Map(
  [DYN, NULL, BOOL, INT, UINT, DOUBLE, STRING, BYTES, TIMESTAMP, DURATION].map((type) => [type.name, type]),
);

export const listOf = (item: CelType): CelType => ({ kind: 'list', name: 'list', params: [item] });
export const mapOf = (key: CelType, value: CelType): CelType => ({
  kind: 'map',
  name: 'map',
  params: [key, value],
});
export const optionalOf = (value: CelType): CelType => opaque('optional_type', value);
export const typeOf = (type?: CelType): CelType => ({
  kind: 'type',
  name: 'type',
  params: type === undefined ? [] : [type],
});
export const param = (name: string): CelType => ({ kind: 'param', name, params: [] });

export function opaque(name: string, ...params: CelType[]): CelType {
  return { kind: 'opaque', name, params };
}

/** Creates a struct type whose fields are looked up by name. */
export function structOf(name: string, field: (name: string) => CelType | undefined): CelType {
  return { kind: 'struct', name, params: [], field };
}

export const isDynamic = (type: CelType): boolean => type.kind === 'dyn';
export const isOptional = (type: CelType): boolean => type.kind === 'opaque' && type.name === 'optional_type';

/** Returns `int` for `optional(int)`, and any other type unchanged. */
export function unwrapOptional(type: CelType): CelType {
  return isOptional(type) ? (type.params[0] ?? DYN) : type;
}

/** Formats a type as in cel-go's messages: `list(int)`, `map(string, dyn)`. */
export function formatType(type: CelType): string {
  if (type.kind === 'error') return '!error!';
  if (type.params.length === 0) return type.name;
  return `${type.name}(${type.params.map(formatType).join(', ')})`;
}

export function isSameType(a: CelType, b: CelType): boolean {
  if (a === b) return true;
  if (a.kind !== b.kind || a.name !== b.name || a.params.length !== b.params.length) return false;
  return a.params.every((inner, i) => isSameType(inner, b.params[i] ?? ERROR));
}

export const INT_MIN = -(1n << 63n);
export const INT_MAX = (1n << 63n) - 1n;
export const UINT_MAX = (1n << 64n) - 1n;
