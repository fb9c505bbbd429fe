import { errors, type Event, withPaths } from '@kubelab/api';
import type { Clock } from '@kubelab/component-base';
import type { AdmissionPlugin, Attributes } from '../contracts/admission.ts';

/** For each type of limit, the key by which events are grouped. */
const KEYS: Readonly<Record<string, (attributes: Attributes) => string>> = {
  Server: () => '',
  Namespace: ({ namespace }) => namespace,
  User: ({ user }) => user.name,
  SourceAndObject: ({ object }) => {
    const { source, involvedObject } = object as Event;
    const { kind, namespace, name, uid, apiVersion } = involvedObject;
    return [source?.component, source?.host, kind, namespace, name, uid, apiVersion].join('');
  },
};
const COUNTED_MAX = 4096;

export interface EventLimit {
  readonly type: string;
  readonly qps: number;
  readonly burst: number;
  /** The number of namespaces, users or objects whose rates are tracked at a time. */
  readonly cacheSize?: number;
}

/** Parses the limits in the EventRateLimit configuration. Throws if they are invalid. */
export function eventLimitsOf(value: unknown): readonly EventLimit[] {
  const { limits = [] } = (value ?? {}) as { readonly limits?: readonly EventLimit[] };
  const fail = (path: string, found: unknown, why: string) => {
    throw new Error(`EventRateLimit: ${path}: Invalid value: ${JSON.stringify(found)}: ${why}`);
  };
  if (limits.length === 0) fail('limits', limits, 'must not be empty');
  for (const [{ type, qps, burst, cacheSize = 0 }, path] of withPaths(limits, 'limits')) {
    if (!Object.hasOwn(KEYS, type))
      fail(`${path}.type`, type, `supported values: ${Object.keys(KEYS).join(', ')}`);
    if (!(burst > 0)) fail(`${path}.burst`, burst, 'must be positive');
    if (!(qps > 0)) fail(`${path}.qps`, qps, 'must be positive');
    if (!(cacheSize >= 0)) fail(`${path}.cacheSize`, cacheSize, 'must not be negative');
  }
  return limits;
}

/** Rate-limits events, so that a misbehaving client cannot fill etcd. */
export function eventRateLimit(clock: Clock, limits: readonly EventLimit[] | undefined): AdmissionPlugin {
  const buckets = (limits ?? eventLimitsOf(undefined)).map((limit) => new Buckets(limit, clock));
  return {
    name: 'EventRateLimit',
    validate(attributes) {
      const { resource, object, operation, isDryRun } = attributes;
      if (resource.kind !== 'Event' || isDryRun || object === undefined) return;
      if (operation !== 'CREATE' && operation !== 'UPDATE') return;
      const exceeded = buckets.flatMap((one) => one.take(attributes) ?? []);
      if (exceeded.length > 0)
        throw errors.tooManyRequests(exceeded.length === 1 ? `${exceeded[0]}` : `[${exceeded.join(', ')}]`);
    },
  };
}

/** A token bucket for each key. The least recently used bucket is evicted first. */
class Buckets {
  readonly #limit: EventLimit;
  readonly #clock: Clock;
  readonly #tokens = new Map<string, { readonly count: number; readonly atMs: number }>();

  constructor(limit: EventLimit, clock: Clock) {
    this.#limit = limit;
    this.#clock = clock;
  }

  /** Takes a token for the event. Returns an error message if the bucket is empty. */
  take(attributes: Attributes): string | undefined {
    const { type, qps, burst, cacheSize } = this.#limit;
    const key = KEYS[type]?.(attributes) ?? '';
    const atMs = this.#clock.monotonic();
    const last = this.#tokens.get(key);
    const refilled = last === undefined ? burst : last.count + ((atMs - last.atMs) / 1000) * qps;
    const count = Math.min(burst, refilled);
    this.#tokens.delete(key);
    const oldest = this.#tokens.keys().next().value;
    if (this.#tokens.size >= (cacheSize || COUNTED_MAX) && oldest !== undefined) this.#tokens.delete(oldest);
    this.#tokens.set(key, { count: count >= 1 ? count - 1 : count, atMs });
    return count >= 1 ? undefined : `limit reached on type ${type} for key ${key}`;
  }
}
