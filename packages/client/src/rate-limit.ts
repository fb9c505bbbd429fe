/** Client-side rate limiting, with upstream's `--kube-api-*` flags. */
import type { Clock, Flags, FlagSpecs } from '@kubelab/component-base';

export interface RateLimit {
  readonly qps: number;
  readonly burst: number;
}

export const apiClientFlags = {
  'kube-api-qps': {
    type: 'number',
    default: 0,
    description:
      'the requests per second that each API client may send, except for watches and Leases; 0 means no limit',
  },
  'kube-api-burst': {
    type: 'number',
    default: 30,
    description: 'how many requests may be sent at once before --kube-api-qps applies',
  },
  'kube-api-content-type': {
    type: 'string',
    description: 'has no effect, because objects are always sent as JSON',
    warnings: ([type]) =>
      type && type !== 'application/json'
        ? ['ignoring --kube-api-content-type: objects are always sent as JSON']
        : [],
  },
} as const satisfies FlagSpecs;

export function rateLimitOf(flags: Flags<typeof apiClientFlags>): RateLimit | undefined {
  const { 'kube-api-qps': qps, 'kube-api-burst': burst } = flags;
  return qps > 0 ? { qps, burst: Math.max(1, burst) } : undefined;
}

/** Returns a function that reserves a token and returns the milliseconds until that token may be used. */
export function tokenBucket({ qps, burst }: RateLimit, clock: Clock): () => number {
  let fullAtMs = 0;
  return () => {
    const nowMs = clock.monotonic();
    fullAtMs = Math.max(fullAtMs, nowMs) + 1000 / qps;
    return Math.max(0, fullAtMs - (burst * 1000) / qps - nowMs);
  };
}
