import { tolerates } from '@kubelab/api';
import { type FilterPlugin, unresolvable } from '../core/framework.ts';

const TAINT = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };

/**
 * Rejects cordoned nodes (`kubectl cordon` sets spec.unschedulable), unless the pod tolerates the
 * corresponding taint.
 */
// #region example-filter
export const nodeUnschedulable: FilterPlugin = {
  name: 'NodeUnschedulable',
  wakesOn: ['NodeAdd', 'NodeTaint'],
  isNodeLocal: true,
  filter({ pod }) {
    const isTolerated = (pod.spec.tolerations ?? []).some((toleration) => tolerates(toleration, TAINT));
    if (isTolerated) return undefined;
    return ({ node }) =>
      node.spec?.unschedulable === true ? unresolvable('node(s) were unschedulable') : undefined;
  },
};
// #endregion
