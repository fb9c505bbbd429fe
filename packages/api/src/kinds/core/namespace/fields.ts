import type { Namespace } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const namespaceFields: FieldRules<Namespace> = {
  'status.phase': (namespace) => namespace.status?.phase,
  name: (namespace) => namespace.metadata.name,
};
