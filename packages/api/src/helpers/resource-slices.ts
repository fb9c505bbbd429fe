import type { ResourceSlice } from '../generated/kinds.ts';
import type { DeepReadonly } from './deep-readonly.ts';

type AnySlice = DeepReadonly<ResourceSlice>;

/**
 * Groups slices by pool, and keeps only each pool's newest generation. The driver is about to replace the
 * older slices.
 */
export function newestSlices(slices: readonly AnySlice[]): ReadonlyMap<string, readonly AnySlice[]> {
  const byPool = Map.groupBy(slices, ({ spec }) => `${spec.driver}/${spec.pool.name}`);
  for (const [pool, all] of byPool) {
    const newest = Math.max(...all.map(({ spec }) => spec.pool.generation));
    byPool.set(
      pool,
      all.filter(({ spec }) => spec.pool.generation === newest),
    );
  }
  return byPool;
}
