import type { Node } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const nodeFields: FieldRules<Node> = {
  'spec.unschedulable': (node) => node.spec?.unschedulable ?? false,
};
