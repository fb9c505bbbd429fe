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
 * Validation rejects these gates' fields instead. Dropping them would run a pod with less isolation than it
 * asks for.
 */
const NEVER_DROPPED = new Set(['NetworkIsolatedPods', 'SecurityProfileOCI']);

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
    if (off !== undefined && !NEVER_DROPPED.has(off)) return [{ path: [key], gate: off }];
    return below(field).map(({ path, gate }) => ({ path: [key, ...path], gate }));
  });
}

/** Removes the fields from `object`, except for those of a feature that the stored object already uses. */
export function dropFields(fields: readonly GatedField[], object: object, old: object | undefined): void {
  for (const { path, gate } of fields) {
    if (!visit(object, path)) continue;
    if (!fields.some((other) => other.gate === gate && visit(old, other.path))) visit(object, path, true);
  }
}

/** Reports whether any field that matches the path is set. With `removes`, those fields are also removed. */
function visit(value: unknown, path: readonly string[], removes = false, depth = 0): boolean {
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
  if (removes) delete value[segment];
  return true;
}
