import {
  type DeepReadonly,
  type NodeAffinity,
  nodeSelectorMatcher,
  requiredNodeAffinity,
} from '@kubelab/api';
import { type FilterPlugin, unresolvable } from '../core/framework.ts';
import type { AnyPod } from '../core/pod-info.ts';

/**
 * Checks spec.nodeSelector and required node affinity, including the affinity that the configuration adds to
 * every pod.
 */
export function nodeAffinityWith(added: DeepReadonly<NodeAffinity> = {}): FilterPlugin {
  const { requiredDuringSchedulingIgnoredDuringExecution: required } = added;
  const isAllowed = required === undefined ? undefined : nodeSelectorMatcher(required);
  return {
    name: 'NodeAffinity',
    wakesOn: ['NodeAdd', 'NodeLabel'],
    isNodeLocal: true,
    dependsOn: ({ pod }) => [pod.spec.nodeSelector, pod.spec.affinity?.nodeAffinity],
    nodeNames: ({ pod }) => namedNodes(pod),
    filter({ pod }) {
      const matches = requiredNodeAffinity(pod);
      if (matches === undefined && isAllowed === undefined) return undefined;
      return ({ node }) => {
        if (isAllowed?.(node) === false)
          return unresolvable("node(s) didn't match scheduler-enforced node affinity");
        return matches?.(node) === false
          ? unresolvable("node(s) didn't match Pod's node affinity/selector")
          : undefined;
      };
    },
  };
}

export const nodeAffinity = nodeAffinityWith();

/**
 * Returns the node names that the pod's required affinity selects with `metadata.name`. DaemonSet pods use
 * this form. Returns undefined if any term does not restrict the node name.
 */
function namedNodes({ spec }: AnyPod): ReadonlySet<string> | undefined {
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (required === undefined || required.nodeSelectorTerms.length === 0) return undefined;
  const names = new Set<string>();
  for (const { matchFields = [] } of required.nodeSelectorTerms) {
    const lists = matchFields.filter(({ key, operator }) => key === 'metadata.name' && operator === 'In');
    const [first, ...others] = lists.map(({ values = [] }) => values);
    if (first === undefined) return undefined;
    for (const name of first) if (others.every((values) => values.includes(name))) names.add(name);
  }
  return names;
}
