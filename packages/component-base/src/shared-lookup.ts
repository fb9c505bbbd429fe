import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import type { LookupFunction } from 'node:net';
import { attempt } from './errors.ts';

type Callback = Parameters<LookupFunction>[2];

/**
 * Lets concurrent connections to the same host share one DNS lookup. While a name server is unresponsive,
 * each lookup blocks one of the process's few worker threads for seconds. That delays other lookups and all
 * file I/O. It happens, for example, when a machine that is offline looks up the name of a stopped container.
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

const MEMBER_NAME = /^(etcd|apiserver|lb|scheduler|controller-manager|addons|images|dashboard|node)-\d+$/;
const DOCKER_RESOLVER = /^nameserver\s+127\.0\.0\.11\s*$/m;

/**
 * In a Docker container, makes a member's name absolute. While that member is down, the resolver would
 * otherwise append the machine's search domains, and Docker would forward those names to the machine's DNS
 * server. Names in `/etc/hosts` do not match with a final dot.
 */
export function nameToAsk(hostname: string, read = (path: string) => readFileSync(path, 'utf8')): string {
  if (!MEMBER_NAME.test(hostname)) return hostname;
  const [resolvers = '', hosts = ''] = ['/etc/resolv.conf', '/etc/hosts'].map((path) =>
    attempt(() => read(path)),
  );
  return DOCKER_RESOLVER.test(resolvers) && !hosts.split(/\s+/).includes(hostname)
    ? `${hostname}.`
    : hostname;
}

/**
 * A single shared lookup for the whole process, because all components in the process use the same worker
 * threads.
 */
export const lookupOnce = sharedLookup((hostname, options, callback) =>
  dns.lookup(nameToAsk(hostname), options, callback),
);
