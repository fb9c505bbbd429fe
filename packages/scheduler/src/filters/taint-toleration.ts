import { untolerated } from '@kubelab/api';
import { type FilterPlugin, unresolvable } from '../core/framework.ts';

const EFFECTS = ['NoSchedule', 'NoExecute'];

/** Rejects nodes with taints that the pod does not tolerate. PreferNoSchedule taints only affect scores. */
export const taintToleration: FilterPlugin = {
  name: 'TaintToleration',
  wakesOn: ['NodeAdd', 'NodeTaint'],
  isNodeLocal: true,
  dependsOn: ({ pod }) => [pod.spec.tolerations],
  filter({ pod }) {
    return ({ node }) => {
      const taint = untolerated(node.spec?.taints, pod.spec.tolerations, EFFECTS);
      if (taint === undefined) return undefined;
      // The message does not name the taints, because it is visible to anyone who can read the pod's status.
      return unresolvable('node(s) had untolerated taint(s)');
    };
  },
};
