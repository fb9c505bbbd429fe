import { isEmbedded, itemsOf, propertyOf, type Schema, valuesOf } from './schema.ts';

/** The position of a nested schema, and the restrictions that apply there. */
export interface SchemaPlace {
  readonly path: string;
  readonly level: 'root' | 'item' | 'field';
  readonly depth: number;
  /**
   * Set if the schema is inside the top-level `metadata`, `kind` or `apiVersion`, where defaults are not
   * allowed. The string becomes part of the error message.
   */
  readonly noDefaults?: string;
  /**
   * The schema's path relative to the embedded object that contains it. Only set inside that object's
   * `apiVersion`, `kind` or `metadata`.
   */
  readonly metaPath?: readonly string[];
  /**
   * The path of an enclosing list whose items cannot be matched with their old versions. If this is set, CEL
   * rules cannot use `oldSelf`.
   */
  readonly uncorrelated?: string;
  /**
   * The largest number of times that the value can occur in one object; undefined if only the size of a
   * request limits it.
   */
  readonly countMax: number | undefined;
}

export const rootPlace = (path: string): SchemaPlace => ({ path, level: 'root', depth: 0, countMax: 1 });

/**
 * Yields the schemas nested in this one, such as those of its properties and items, each with its
 * `SchemaPlace`.
 */
export function* innerOf(schema: Schema, place: SchemaPlace): Generator<[Schema, SchemaPlace]> {
  const { path } = place;
  const depth = place.depth + 1;
  const isResource = place.level === 'root' || isEmbedded(schema);
  const counted = (max: number | undefined): number | undefined =>
    place.countMax === undefined || max === undefined ? undefined : place.countMax * max;
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    const isMeta = isResource && ['metadata', 'kind', 'apiVersion'].includes(name);
    const noDefaults = isMeta && place.level === 'root' ? { noDefaults: `in top-level ${name}` } : {};
    const metaPath = isMeta
      ? { metaPath: [name] }
      : place.metaPath === undefined
        ? {}
        : { metaPath: [...place.metaPath, name] };
    yield [
      property,
      { ...place, ...noDefaults, ...metaPath, path: `${path}.properties[${name}]`, level: 'field', depth },
    ];
  }
  const values = valuesOf(schema);
  if (values !== undefined) {
    yield [
      values,
      {
        ...place,
        ...(place.metaPath && { noDefaults: 'inside additionalProperties applying to object metadata' }),
        path: `${path}.additionalProperties`,
        level: 'field',
        depth,
        countMax: counted(schema.maxProperties),
      },
    ];
  }
  const items = itemsOf(schema);
  if (items !== undefined) {
    const uncorrelated =
      schema['x-kubernetes-list-type'] === 'map' ? {} : { uncorrelated: place.uncorrelated ?? path };
    yield [
      items,
      {
        ...place,
        ...uncorrelated,
        path: `${path}.items`,
        level: 'item',
        depth,
        countMax: counted(schema.maxItems),
      },
    ];
  }
}

/** Returns the nested schema at a path such as `.spec.names['first']`. */
export function schemaAt(schema: Schema, path: string): Schema | undefined {
  if (!/^(\.[^.[\]']+|\['(?:[^'\\]|\\.)*'\])+$/.test(path)) return undefined;
  let at: Schema | undefined = schema;
  for (const [, name, key] of path.matchAll(/\.([^.[\]']+)|\['((?:[^'\\]|\\.)*)'\]/g)) {
    const word = name ?? (key ?? '').replaceAll(/\\(.)/g, '$1');
    if (at === undefined) return undefined;
    at = propertyOf(at, word) ?? valuesOf(at);
  }
  return at;
}
