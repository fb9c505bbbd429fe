import { type FilterPlugin, unresolvable } from '../../core/framework.ts';

/**
 * Accepts only nodes on which the devices for the pod's resource claims are already allocated or can still be
 * allocated.
 */
export const dynamicResources: FilterPlugin = {
  name: 'DynamicResources',
  wakesOn: ['NodeAdd', 'NodeLabel', 'NodeAllocatable', 'Device', 'DeviceClass'],
  isPreparedOnce: true,
  filter({ pod }, { objects: { devices } }) {
    const plan = devices?.planFor(pod);
    if (plan === undefined) return undefined;
    if (typeof plan === 'string') return unresolvable(plan);
    return ({ node }) => plan.refusal(node);
  },
};
