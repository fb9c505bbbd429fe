/**
 * Calls `look` now, and again after the delay in milliseconds that it returns, if any. Returns a function
 * that stops polling and aborts the signal.
 */
export function poll(look: (signal: AbortSignal) => Promise<number | undefined>): () => void {
  const stop = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const run = async () => {
    const pauseMs = await look(stop.signal);
    if (!stop.signal.aborted && pauseMs !== undefined) timer = setTimeout(() => void run(), pauseMs);
  };
  void run();
  return () => {
    stop.abort();
    clearTimeout(timer);
  };
}
