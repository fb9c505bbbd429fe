/** Warnings about deprecated node labels. A selector that uses one may match no node. */
import type { NodeSelectorTerm } from '../../generated/types.ts';
import { CONTROL_PLANE_ROLE } from '../../node-roles.ts';

const OLD_LABELS = new Map(
  Object.entries({
    'beta.kubernetes.io/arch': 'deprecated since v1.14; use "kubernetes.io/arch" instead',
    'beta.kubernetes.io/os': 'deprecated since v1.14; use "kubernetes.io/os" instead',
    'failure-domain.beta.kubernetes.io/region':
      'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
    'failure-domain.beta.kubernetes.io/zone':
      'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
    'beta.kubernetes.io/instance-type':
      'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
    'app.kubernetes.io/created-by': 'deprecated since v1.9',
    'scheduler.alpha.kubernetes.io/preferAvoidPods':
      'deprecated since v1.22; use Taints and Tolerations instead',
    'node-role.kubernetes.io/master': `deprecated since v1.20; use "${CONTROL_PLANE_ROLE}" instead`,
  }),
);

/** Returns the deprecation warning for a label, or undefined if it is not deprecated. */
export function oldLabel(key: string): string | undefined {
  return OLD_LABELS.get(key);
}

export function* nodeTermWarnings(term: NodeSelectorTerm | undefined, path: string): Iterable<string> {
  for (const [index, { key }] of (term?.matchExpressions ?? []).entries()) {
    const why = oldLabel(key);
    if (why !== undefined) yield `${path}.matchExpressions[${index}].key: ${key} is ${why}`;
  }
}
