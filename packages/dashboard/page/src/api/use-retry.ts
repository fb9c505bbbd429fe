import { useEffect, useState } from 'preact/hooks';

const RETRY_MS = 2000;

/**
 * Returns a counter that increments periodically while `hasFailed` is true, so that an effect that depends on
 * it is retried.
 */
export function useRetry(hasFailed: boolean): number {
  const [count, setCount] = useState(0);
  useEffect(() => {
    if (!hasFailed) return undefined;
    const timer = setInterval(() => setCount((before) => before + 1), RETRY_MS);
    return () => clearInterval(timer);
  }, [hasFailed]);
  return count;
}
