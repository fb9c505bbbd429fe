import type { ScorePlugin } from '../../core/framework.ts';
import { scaleToMax } from '../../core/normalize.ts';

/** Prefers nodes with the devices that the alternatives in the pod's claims name first. */
export const dynamicResourcesScore: ScorePlugin = {
  name: 'DynamicResources',
  score({ pod }, { objects: { devices } }) {
    const plan = devices?.planFor(pod);
    if (plan === undefined || typeof plan === 'string') return undefined;
    return { score: ({ node }) => plan.preference(node), normalize: scaleToMax };
  },
};
