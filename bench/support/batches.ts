const AT_ONCE = 20;

/** Runs `work` for each number below `count`, in concurrent batches. */
export async function inBatches(count: number, work: (i: number) => Promise<unknown>): Promise<void> {
  for (let i = 0; i < count; i += AT_ONCE)
    await Promise.all(Array.from({ length: Math.min(AT_ONCE, count - i) }, (_, offset) => work(i + offset)));
}
