import type { ScorePlugin } from '../../core/framework.ts';
import { scaleToMax } from '../../core/normalize.ts';

/** Prefers nodes that satisfy earlier alternatives in the `firstAvailable` lists of the pod's claims. */
export const dynamicResourcesScore: ScorePlugin = {
  name: 'DynamicResources',
  score({ pod }, { objects: { devices } }) {
    const plan = devices?.planFor(pod);
    if (plan === undefined || typeof plan === 'string') return undefined;
    return { score: ({ node }) => plan.preference(node), normalize: scaleToMax };
  },
};
