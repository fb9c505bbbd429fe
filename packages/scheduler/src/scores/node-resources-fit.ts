import { SCORE_MAX, type ScorePlugin } from '../core/framework.ts';

export interface ResourceWeight {
  readonly name: string;
  readonly weight?: number;
}

/** One point on the curve that maps a node's utilization (in percent) to a score from 0 to 10. */
export interface UtilizationScore {
  readonly utilization: number;
  readonly score: number;
}

interface Strategy {
  /** Computes the score for one resource. */
  readonly rate: (requested: number, capacity: number) => number;
  /** If true, resources with a score of 0 are left out of the mean. */
  readonly skipsZero?: boolean;
}

const CPU_AND_MEMORY: readonly ResourceWeight[] = [{ name: 'cpu' }, { name: 'memory' }];
/** These resources are scored for every pod. Others are only scored for pods that request them. */
const OF_EVERY_POD = new Set(['cpu', 'memory', 'ephemeral-storage']);
/** Converts the configuration's 0 to 10 scores to the scheduler's score range. */
const SCORE_SCALE = SCORE_MAX / 10;

/** The scoring strategy LeastAllocated of NodeResourcesFit: prefers nodes with more free resources. */
export function leastAllocatedOf(resources?: readonly ResourceWeight[]): ScorePlugin {
  return strategyPlugin(resources, {
    rate: (requested, capacity) =>
      requested > capacity ? 0 : ((capacity - requested) * SCORE_MAX) / capacity,
  });
}

/** The scoring strategy MostAllocated: fills one node before it uses the next. */
export function mostAllocatedOf(resources?: readonly ResourceWeight[]): ScorePlugin {
  return strategyPlugin(resources, {
    rate: (requested, capacity) => (Math.min(requested, capacity) * SCORE_MAX) / capacity,
  });
}

/**
 * The scoring strategy RequestedToCapacityRatio: the score is a function of the utilization, linear between
 * the given points.
 */
export function requestedToCapacityRatio(
  shape: readonly UtilizationScore[],
  resources?: readonly ResourceWeight[],
): ScorePlugin {
  return strategyPlugin(resources, {
    skipsZero: true,
    rate(requested, capacity) {
      const used = requested > capacity ? 100 : 100 - Math.floor(((capacity - requested) * 100) / capacity);
      return scoreAt(shape, used);
    },
  });
}

export const leastAllocated = leastAllocatedOf();

/** Returns the score from 0 to 100 for a utilization in percent, interpolating between the shape's points. */
export function scoreAt(shape: readonly UtilizationScore[], used: number): number {
  const index = shape.findIndex(({ utilization }) => used <= utilization);
  const [before, after] = [shape[index - 1], shape[index]];
  if (after === undefined) return (shape.at(-1)?.score ?? 0) * SCORE_SCALE;
  if (before === undefined) return after.score * SCORE_SCALE;
  const rise = (after.score - before.score) * SCORE_SCALE * (used - before.utilization);
  return before.score * SCORE_SCALE + Math.trunc(rise / (after.utilization - before.utilization));
}

/**
 * Creates a NodeResourcesFit score plugin that takes the weighted mean of the per-resource scores, using
 * integer arithmetic like upstream.
 */
function strategyPlugin(
  resources: readonly ResourceWeight[] = CPU_AND_MEMORY,
  { rate, skipsZero = false }: Strategy,
): ScorePlugin {
  return {
    name: 'NodeResourcesFit',
    dependsOn: ({ nonZero, requests }) => [nonZero, requests],
    score({ nonZero, requests }) {
      const counted = resources.filter(({ name }) => OF_EVERY_POD.has(name) || (requests[name] ?? 0) > 0);
      return {
        score({ nonZeroRequested, requested, allocatable }) {
          let sum = 0;
          let weights = 0;
          for (const { name, weight = 1 } of counted) {
            const capacity = allocatable[name] ?? 0;
            if (capacity === 0) continue;
            const wanted =
              name === 'cpu' || name === 'memory'
                ? nonZeroRequested[name] + nonZero[name]
                : (requested[name] ?? 0) + (requests[name] ?? 0);
            const score = Math.floor(rate(wanted, capacity));
            if (skipsZero && score === 0) continue;
            sum += score * weight;
            weights += weight;
          }
          if (weights === 0) return 0;
          return skipsZero ? Math.round(sum / weights) : Math.floor(sum / weights);
        },
      };
    },
  };
}
