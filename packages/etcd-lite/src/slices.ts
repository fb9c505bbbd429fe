/**
 * Runs a generator in slices, and lets the event loop do other work wherever it yields. The first slice runs
 * synchronously.
 */
export async function inSlices<T>(work: Generator<undefined, T>): Promise<T> {
  for (let slice = work.next(); ; slice = work.next()) {
    if (slice.done === true) return slice.value;
    await nextTurn();
  }
}

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
