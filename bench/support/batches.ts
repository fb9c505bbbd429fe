const AT_ONCE = 20;

/**
 * Calls `work` for each index from 0 to `count - 1`, in batches. The calls within a batch run concurrently.
 */
export async function inBatches(count: number, work: (i: number) => Promise<unknown>): Promise<void> {
  for (let i = 0; i < count; i += AT_ONCE)
    await Promise.all(Array.from({ length: Math.min(AT_ONCE, count - i) }, (_, offset) => work(i + offset)));
}
