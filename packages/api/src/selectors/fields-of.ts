/** The fields by which objects of each resource can be selected. */
import type { NamedResource } from '../errors.ts';
import type { WithRules } from '../kind-rules.ts';
import { clientRulesOf } from '../kinds/client-rules.ts';
import type { KubeObject } from '../meta.ts';
import type { Fields } from './fields.ts';

/** Names of the selectable fields of a resource. */
export function fieldNamesOf(
  rt: NamedResource & WithRules & { readonly namespaced: boolean },
): ReadonlySet<string> {
  const names = new Set(Object.keys(clientRulesOf(rt).fields ?? {}));
  names.add('metadata.name');
  // Upstream also accepts metadata.namespace for cluster-scoped kinds, where only the empty name matches.
  names.add('metadata.namespace');
  return names;
}

/** The values of an object's selectable fields; missing ones are empty. */
export function fieldsOf(rt: NamedResource & WithRules, object: KubeObject): Fields {
  const values: Record<string, string> = {
    'metadata.name': object.metadata.name,
    'metadata.namespace': object.metadata.namespace ?? '',
  };
  for (const [field, read] of Object.entries(clientRulesOf(rt).fields ?? {}))
    values[field] = String(read(object) ?? '');
  return values;
}
