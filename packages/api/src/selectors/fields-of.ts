/** Defines which fields each resource supports in field selectors. */
import type { NamedResource } from '../errors.ts';
import type { WithRules } from '../kind-rules.ts';
import { clientRulesOf } from '../kinds/client-rules.ts';
import type { KubeObject } from '../meta.ts';
import type { Fields } from './fields.ts';

/** Returns the field names that a resource supports in field selectors. */
export function fieldNamesOf(
  rt: NamedResource & WithRules & { readonly namespaced: boolean },
): ReadonlySet<string> {
  const names = new Set(Object.keys(clientRulesOf(rt).fields ?? {}));
  names.add('metadata.name');
  // Upstream also accepts metadata.namespace for cluster-scoped kinds, where it only matches the empty
  // string.
  names.add('metadata.namespace');
  return names;
}

/** Returns the values of an object's selectable fields, with an empty string for each missing field. */
export function fieldsOf(rt: NamedResource & WithRules, object: KubeObject): Fields {
  const values: Record<string, string> = {
    'metadata.name': object.metadata.name,
    'metadata.namespace': object.metadata.namespace ?? '',
  };
  for (const [field, read] of Object.entries(clientRulesOf(rt).fields ?? {}))
    values[field] = String(read(object) ?? '');
  return values;
}
