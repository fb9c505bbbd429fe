import { setMaxListeners } from 'node:events';

/**
 * Replaces `AbortSignal.any` until it is disposed. Node.js keeps such a signal for as long as it has a
 * listener, and a killed process never removes its listeners, so every simulated cluster would stay in
 * memory.
 */
export function collectableSignals(): Disposable {
  const real = AbortSignal.any.bind(AbortSignal);
  AbortSignal.any = (sources) => {
    const combined = new AbortController();
    for (const source of sources) {
      if (source.aborted) combined.abort(source.reason);
      setMaxListeners(0, source);
      source.addEventListener('abort', () => combined.abort(source.reason));
    }
    return combined.signal;
  };
  return { [Symbol.dispose]: () => void (AbortSignal.any = real) };
}
