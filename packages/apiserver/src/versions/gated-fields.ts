/** Drops the fields whose feature gate is disabled. The schema table has each field's gates, from the markers in upstream's types. */
import { definitionOf, type Field, isObject } from '@kubelab/api/server';
import { type Feature, type FeatureGates, KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';

/** A field with a disabled gate. In its path, `*` stands for each element of a list or each value of a map. */
export interface GatedField {
  readonly path: readonly string[];
  readonly gate: string;
}

/** Returns the fields below a definition that need a gate which is disabled. */
export function disabledFields(
  name: string,
  features: FeatureGates,
  parents: readonly string[] = [],
): GatedField[] {
  const { fields, gates, zeros } = definitionOf(name);
  // Only built-in types have gates, and a type such as JSONSchemaProps contains itself.
  if (zeros === undefined || parents.includes(name)) return [];
  const below = ({ items, ref }: Field): GatedField[] => {
    if (items !== undefined) return below(items).map(({ path, gate }) => ({ path: ['*', ...path], gate }));
    return ref === undefined ? [] : disabledFields(ref, features, [...parents, name]);
  };
  return [...fields].flatMap(([key, field]) => {
    // A gate that is not known has been removed, because its feature is always on.
    const off = gates?.[key]?.find((gate) => gate in KNOWN_FEATURES && !features.enabled(gate as Feature));
    if (off !== undefined) return [{ path: [key], gate: off }];
    return below(field).map(({ path, gate }) => ({ path: [key, ...path], gate }));
  });
}

/** Removes the fields from `object`, except for those of a feature that the stored object already uses. */
export function dropFields(fields: readonly GatedField[], object: object, old: object | undefined): void {
  for (const { path, gate } of fields) {
    const parents = parentsOf(object, path);
    if (parents.length === 0) continue;
    if (fields.some((other) => other.gate === gate && parentsOf(old, other.path).length > 0)) continue;
    // oxlint-disable-next-line typescript/no-dynamic-delete -- the field's name comes from the schema
    for (const parent of parents) delete parent[path.at(-1) ?? ''];
  }
}

/** Returns the objects in which the last segment of the path is set. */
function parentsOf(value: unknown, path: readonly string[], depth = 0): Record<string, unknown>[] {
  const segment = path[depth];
  if (segment === undefined || typeof value !== 'object' || value === null) return [];
  if (segment === '*') return Object.values(value).flatMap((item) => parentsOf(item, path, depth + 1));
  if (!isObject(value) || value[segment] === undefined) return [];
  return depth === path.length - 1 ? [value] : parentsOf(value[segment], path, depth + 1);
}
