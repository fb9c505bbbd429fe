import { featuresToRun } from '@kubelab/api';
import { type FilterPlugin, unresolvable } from '../core/framework.ts';

/** Rejects nodes whose `status.declaredFeatures` lacks a recent kubelet feature that the pod uses. */
export const nodeDeclaredFeatures: FilterPlugin = {
  name: 'NodeDeclaredFeatures',
  wakesOn: ['NodeAdd', 'NodeDeclaredFeature'],
  isNodeLocal: true,
  filter({ pod: { spec } }) {
    const needed = featuresToRun(spec);
    if (needed.length === 0) return undefined;
    return ({ node }) =>
      needed.every((name) => node.status?.declaredFeatures?.includes(name))
        ? undefined
        : unresolvable("node(s) didn't match Pod's required features");
  },
};
