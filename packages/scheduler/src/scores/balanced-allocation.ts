import { SCORE_MAX, type ScorePlugin } from '../core/framework.ts';

/**
 * Prefers nodes on which the pod would make resource usage more balanced, so that no resource is stranded.
 * Scores range from 50 to 100. A score of 75 means that the balance does not change.
 */
export function balancedAllocationOf(resources: readonly string[]): ScorePlugin {
  return {
    name: 'NodeResourcesBalancedAllocation',
    dependsOn: ({ requests }) => requests,
    score({ requests }) {
      // A pod without requests does not change the balance.
      if (resources.every((name) => (requests[name] ?? 0) === 0)) return undefined;
      return {
        score({ requested, allocatable }) {
          const before: number[] = [];
          const after: number[] = [];
          for (const name of resources) {
            const capacity = allocatable[name] ?? 0;
            if (capacity <= 0) continue;
            const used = requested[name] ?? 0;
            before.push(Math.min(1, used / capacity));
            after.push(Math.min(1, (used + (requests[name] ?? 0)) / capacity));
          }
          const change = balanceOf(after) - balanceOf(before);
          return SCORE_MAX / 2 + Math.trunc((SCORE_MAX / 2 + change) / 2);
        },
      };
    },
  };
}

export const balancedAllocation = balancedAllocationOf(['cpu', 'memory']);

function balanceOf(shares: readonly number[]): number {
  return Math.floor((1 - standardDeviation(shares)) * SCORE_MAX);
}

function standardDeviation(values: readonly number[]): number {
  if (values.length < 2) return 0;
  // The standard deviation of two values is half their difference. Computing it that way avoids rounding
  // errors.
  if (values.length === 2) return Math.abs((values[0] ?? 0) - (values[1] ?? 0)) / 2;
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
}
