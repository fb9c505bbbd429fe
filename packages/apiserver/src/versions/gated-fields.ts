/**
 * Drops the fields whose feature gate is disabled. The schema table has each field's gates, from the markers
 * in upstream's types.
 */
import { definitionOf, type Field, isObject } from '@kubelab/api/server';
import { type Feature, type FeatureGates, KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';

/**
 * A field with a disabled gate. In its path, `*` stands for each element of a list or each value of a map.
 */
export interface GatedField {
  readonly path: readonly string[];
  readonly gate: string;
}

/**
 * Of these gates' fields, only the listed values are dropped, and validation rejects the others. Dropping
 * those would run a pod with less isolation than it asks for.
 */
const DROPPED_VALUES = new Map<string, readonly unknown[]>([
  ['NetworkIsolatedPods', ['Default']],
  ['SecurityProfileOCI', []],
]);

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
    if (!visit(object, path)) continue;
    if (fields.some((other) => other.gate === gate && visit(old, other.path))) continue;
    visit(object, path, (value) => DROPPED_VALUES.get(gate)?.includes(value) ?? true);
  }
}

/** Reports whether any field that matches the path is set. Removes those for which `removes` is true. */
function visit(
  value: unknown,
  path: readonly string[],
  removes?: (value: unknown) => boolean,
  depth = 0,
): boolean {
  const segment = path[depth];
  if (segment === undefined || typeof value !== 'object' || value === null) return false;
  if (segment === '*') {
    let isFound = false;
    for (const item of Object.values(value)) isFound = visit(item, path, removes, depth + 1) || isFound;
    return isFound;
  }
  if (!isObject(value) || value[segment] === undefined) return false;
  if (depth < path.length - 1) return visit(value[segment], path, removes, depth + 1);
  // oxlint-disable-next-line typescript/no-dynamic-delete -- the field's name comes from the schema
  if (removes?.(value[segment])) delete value[segment];
  return true;
}
