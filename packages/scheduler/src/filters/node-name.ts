import { type FilterPlugin, unresolvable } from '../core/framework.ts';

/** Checks spec.nodeName of pods that are scheduled although they have one. */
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
