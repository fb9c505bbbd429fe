/** Generates random changes to an object from its schema in an OpenAPI v2 document. */
import { isObject } from '@kubelab/api/server';
import type { Random } from '@kubelab/component-base';
import { MALFORMED } from './malformed-values.ts';
import {
  FREE_VALUES,
  OPAQUE_VALUES,
  pick,
  plausibleInteger,
  plausibleKey,
  plausibleText,
} from './plausible-values.ts';

export interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly format?: string;
  readonly enum?: readonly unknown[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-group-version-kind'?: readonly { group: string; version: string; kind: string }[];
}

export type Json = Record<string, unknown>;
export type Path = readonly (string | number)[];

/** Sets the value at a path, or removes it if `value` is undefined. */
export interface Edit {
  readonly path: Path;
  readonly value: unknown;
}

/** The other metadata fields identify the object or belong to the server. */
const EDITED_METADATA = ['labels', 'annotations', 'finalizers', 'ownerReferences'];
const DEPTH_MAX = 12;

export class Editor {
  readonly #definitions: Readonly<Record<string, Schema>>;
  readonly #random: Random;

  constructor(definitions: Readonly<Record<string, Schema>>, random: Random) {
    this.#definitions = definitions;
    this.#random = random;
  }

  /** Returns an edit of `object`, somewhere below one of the top-level `fields`. */
  edit(schema: Schema, object: Json, fields: readonly string[]): Edit {
    const name = pick(this.#random, fields);
    return this.#editAt(this.#resolved(schema).properties?.[name] ?? {}, object[name], [name]);
  }

  #editAt(reference: Schema, value: unknown, path: Path): Edit {
    const schema = this.#resolved(reference);
    const isWhole = this.#chance(path.length === 1 ? 0.02 : 0.08);
    const below = isWhole ? undefined : this.#step(schema, value, path);
    if (below !== undefined) {
      const [key, inner] = below;
      return this.#editAt(inner, (value as Json | undefined)?.[key], [...path, key]);
    }
    const isRemoval = value !== undefined && this.#chance(isWhole ? 0.6 : 0.2);
    return { path, value: isRemoval ? undefined : this.#value(reference, path) };
  }

  /**
   * Chooses the element, entry or field to descend into. Returns undefined if the value has to be set as a
   * whole.
   */
  #step(schema: Schema, value: unknown, path: Path): readonly [string | number, Schema] | undefined {
    if (Array.isArray(value))
      return [this.#chance(0.25) ? value.length : this.#random.int(value.length), this.#elementOf(schema)];
    if (!isObject(value) && (path.length > 1 || schema.properties === undefined)) return undefined;
    const { properties, additionalProperties: values = {} } = schema;
    const known = properties === undefined ? [this.#key(values)] : fieldsOf(properties, path);
    const present = Object.keys(value ?? {}).filter(
      (name) => properties === undefined || known.includes(name),
    );
    // Fields with contents are preferred, so that edits reach the containers of a pod template.
    const deep = present.filter((name) => typeof (value as Json)[name] === 'object');
    const choices = [deep, deep, present, known, known].filter((names) => names.length > 0);
    if (choices.length === 0) return undefined;
    const name = pick(this.#random, pick(this.#random, choices));
    return [name, properties?.[name] ?? values];
  }

  #value(reference: Schema, path: Path): unknown {
    const random = this.#random;
    const malformed = MALFORMED[scalarTypeOf(reference) ?? ''];
    if (malformed !== undefined && this.#chance(0.02)) return JSON.parse(pick(random, malformed));
    const opaque =
      OPAQUE_VALUES[reference['x-kubernetes-int-or-string'] ? 'IntOrString' : typeNameOf(reference)];
    if (opaque !== undefined) return pick(random, opaque);
    const schema = this.#resolved(reference);
    const name = path
      .filter((key) => typeof key === 'string')
      .slice(-2)
      .join('.');
    const count = path.length > DEPTH_MAX ? 0 : pick(random, [1, 1, 1, 1, 2, 2, 2, 0]);
    if (schema.enum !== undefined && this.#chance(0.95)) return pick(random, schema.enum);
    switch (schema.type) {
      case 'string':
        return schema.format === 'byte' ? pick(random, ['YQ==', 'Yg==']) : plausibleText(random, name);
      case 'integer':
      case 'number':
        return plausibleInteger(random, name);
      case 'boolean':
        return this.#chance(0.6);
      case 'array':
        return Array.from({ length: count }, (_, index) =>
          this.#value(this.#elementOf(schema), [...path, index]),
        );
      case 'object':
        return this.#object(schema, path, count);
      default:
        return pick(random, FREE_VALUES);
    }
  }

  /** Returns an object with its required fields and up to `count` others. */
  #object(
    { properties, required = [], additionalProperties: values = {} }: Schema,
    path: Path,
    count: number,
  ): Json {
    const known = properties === undefined ? [] : fieldsOf(properties, path);
    const optional = () => (known.length === 0 ? this.#key(values) : pick(this.#random, known));
    const extra =
      properties !== undefined && known.length === 0 ? [] : Array.from({ length: count }, optional);
    const names = [...required, ...extra];
    return Object.fromEntries(
      names.map((name) => [name, this.#value(properties?.[name] ?? values, [...path, name])]),
    );
  }

  /**
   * Returns the schema of a list's elements. Users give an element its key, even if the schema does not
   * require that.
   */
  #elementOf({ items = {}, 'x-kubernetes-list-map-keys': [key] = [] }: Schema): Schema {
    const element = this.#resolved(items);
    return key === undefined || element.required !== undefined ? items : { ...element, required: [key] };
  }

  #key(values: Schema): string {
    return plausibleKey(this.#random, typeNameOf(values) === 'Quantity');
  }

  #resolved(schema: Schema): Schema {
    return this.#definitions[schema.$ref?.slice('#/definitions/'.length) ?? ''] ?? schema;
  }

  #chance(probability: number): boolean {
    return this.#random.float() < probability;
  }
}

function typeNameOf({ $ref = '' }: Schema): string {
  return $ref.slice($ref.lastIndexOf('.') + 1);
}

/** Returns the key of a scalar field in `MALFORMED`. */
export function scalarTypeOf(schema: Schema): string | undefined {
  return [typeNameOf(schema), schema.format, schema.type].find((name = '') => Object.hasOwn(MALFORMED, name));
}

function fieldsOf(properties: Readonly<Record<string, Schema>>, path: Path): string[] {
  return path.at(-1) === 'metadata' ? EDITED_METADATA : Object.keys(properties).sort();
}

/** Returns a copy of the object with the edit made. Missing parents are created. */
export function edited(object: Json, { path, value }: Edit): Json {
  const copy = structuredClone(object);
  let parent = copy;
  for (const [index, key] of path.slice(0, -1).entries()) {
    if (typeof parent[key] !== 'object' || parent[key] === null)
      parent[key] = typeof path[index + 1] === 'number' ? [] : {};
    parent = parent[key] as Json;
  }
  const last = path.at(-1) ?? '';
  if (Array.isArray(parent)) parent.splice(Number(last), 1, ...(value === undefined ? [] : [value]));
  else if (value === undefined) Reflect.deleteProperty(parent, last);
  else parent[last] = value;
  return copy;
}

/** Returns the JSON merge patch that turns `before` into `after`. */
export function mergePatchOf(before: Json, after: Json): Json {
  const patch: Json = {};
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const [old, now] = [before[key], after[key]];
    if (JSON.stringify(old) === JSON.stringify(now)) continue;
    patch[key] = isObject(old) && isObject(now) ? mergePatchOf(old, now) : (now ?? null);
  }
  return patch;
}
