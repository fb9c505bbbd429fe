import { type FilterPlugin, unresolvable } from '../core/framework.ts';

/** Rejects nodes whose `status.declaredFeatures` lacks a recent kubelet feature that the pod uses. */
export const nodeDeclaredFeatures: FilterPlugin = {
  name: 'NodeDeclaredFeatures',
  wakesOn: ['NodeAdd', 'NodeDeclaredFeature'],
  isNodeLocal: true,
  filter({ pod: { spec } }) {
    const restartsAll = [...(spec.initContainers ?? []), ...spec.containers].some(({ restartPolicyRules }) =>
      restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
    );
    if (!restartsAll) return undefined;
    return ({ node }) =>
      node.status?.declaredFeatures?.includes('RestartAllContainersOnContainerExits') === true
        ? undefined
        : unresolvable("node(s) didn't match Pod's required features");
  },
};
