import dns from 'node:dns';
import type { LookupFunction } from 'node:net';

type Callback = Parameters<LookupFunction>[2];

/**
 * Lets concurrent connections to the same host share one DNS lookup. While a name server is unresponsive, each lookup blocks one of the
 * process's few worker threads for seconds. That delays other lookups and all file I/O. It happens, for example, when a machine that is
 * offline looks up the name of a stopped container.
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

/** A single shared lookup for the whole process, because all components in the process use the same worker threads. */
export const lookupOnce = sharedLookup((hostname, options, callback) =>
  dns.lookup(hostname, options, callback),
);
