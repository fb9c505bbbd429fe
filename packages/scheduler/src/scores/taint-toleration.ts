import { tolerates } from '@kubelab/api';
import type { ScorePlugin } from '../core/framework.ts';
import { scaleToMax } from '../core/normalize.ts';

/** Prefers nodes with fewer untolerated PreferNoSchedule taints. */
export const taintTolerationScore: ScorePlugin = {
  name: 'TaintToleration',
  dependsOn: ({ pod }) => [pod.spec.tolerations],
  score({ pod }) {
    const tolerations = (pod.spec.tolerations ?? []).filter(
      ({ effect = '' }) => effect === '' || effect === 'PreferNoSchedule',
    );
    return {
      score: ({ node }) =>
        (node.spec?.taints ?? []).filter(
          (taint) =>
            taint.effect === 'PreferNoSchedule' &&
            !tolerations.some((toleration) => tolerates(toleration, taint)),
        ).length,
      normalize: (scores) => scaleToMax(scores, true),
    };
  },
};
