/** The concurrency limit. More requests would only queue up in the API server and delay other clients. */
const AT_ONCE_MAX = 64;

/**
 * Calls `fn` for each index from 0 to `count - 1`, like upstream's `slowStartBatch`. The concurrency starts
 * at one and grows with each success. No new call starts after a failure, so a quota that rejects every pod
 * costs one request instead of `count`. Returns the number of successes and the first error.
 */
export async function slowStart(
  count: number,
  fn: (index: number) => Promise<void>,
): Promise<{ readonly succeeded: number; readonly error?: unknown }> {
  const workers: Promise<void>[] = [];
  let next = 0;
  let succeeded = 0;
  const errors: unknown[] = [];
  const work = async () => {
    try {
      while (next < count && errors.length === 0) {
        await fn(next++);
        succeeded++;
        if (workers.length < AT_ONCE_MAX) workers.push(work());
      }
    } catch (error) {
      errors.push(error);
    }
  };
  workers.push(work());
  // `Promise.all` would not work here, because more workers are appended while this loop runs.
  for (const worker of workers) await worker;
  return errors.length === 0 ? { succeeded } : { succeeded, error: errors[0] };
}

/** Waits for all promises to settle, and then throws the first error, if there is one. */
export async function allOrThrow(work: Iterable<Promise<unknown>>): Promise<void> {
  const failed = (await Promise.allSettled(work)).find((outcome) => outcome.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
