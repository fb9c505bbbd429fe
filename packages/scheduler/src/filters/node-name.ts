import { type FilterPlugin, unresolvable } from '../core/framework.ts';

/** If the pod has spec.nodeName, only that node fits. */
export const nodeName: FilterPlugin = {
  name: 'NodeName',
  wakesOn: ['NodeAdd'],
  isNodeLocal: true,
  filter({ pod }) {
    const wanted = pod.spec.nodeName ?? '';
    if (wanted === '') return undefined;
    return ({ name }) =>
      name === wanted ? undefined : unresolvable("node(s) didn't match the requested node name");
  },
};
