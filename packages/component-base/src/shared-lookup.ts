import dns from 'node:dns';
import type { LookupFunction } from 'node:net';

type Callback = Parameters<LookupFunction>[2];

/**
 * Looks each name up once at a time, however many connections wait for its address. While a name server does not answer, every lookup
 * occupies one of the process's few threads for seconds, and the other names and all files need the same threads. This happens with the
 * name of a container that does not run, on a machine without a network.
 */
export function sharedLookup(lookup: LookupFunction): LookupFunction {
  const waiting = new Map<string, Callback[]>();
  return (hostname, options, callback) => {
    const key = `${hostname} ${JSON.stringify(options)}`;
    const others = waiting.get(key);
    if (others !== undefined) {
      others.push(callback);
      return;
    }
    const callbacks = [callback];
    waiting.set(key, callbacks);
    lookup(hostname, options, (...answer) => {
      waiting.delete(key);
      for (const each of callbacks) each(...answer);
    });
  };
}

/** One for the process, because its members share those threads. */
export const lookupOnce = sharedLookup((hostname, options, callback) =>
  dns.lookup(hostname, options, callback),
);
