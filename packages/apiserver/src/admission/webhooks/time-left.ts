import { errors } from '@kubelab/api';
import { type Clock, parseDuration } from '@kubelab/component-base';
import type { Attributes } from '../../contracts/admission.ts';

const REQUEST_MS_MAX = 60_000;
const TIMED_OUT =
  'the server was unable to return a response in the time allotted, but may still be processing the request';

/** Deadlines, keyed by the original request. The timeout starts at the request's first webhook call. */
const deadlines = new WeakMap<Attributes, number>();

/**
 * Returns the remaining time for all webhook calls of a write request. The total time is the client's `?timeout=`, capped at one minute.
 * Throws 504 when the time is up, regardless of the webhook's failure policy.
 */
export function timeLeftMs(attributes: Attributes, clock: Clock): number {
  const write = attributes.requested ?? attributes;
  const nowMs = clock.monotonic();
  let deadline = deadlines.get(write);
  if (deadline === undefined) {
    const wantedMs = parseDuration(write.query.get('timeout') ?? '') ?? 0;
    deadline = nowMs + (wantedMs > 0 ? Math.min(wantedMs, REQUEST_MS_MAX) : REQUEST_MS_MAX);
    deadlines.set(write, deadline);
  }
  if (deadline <= nowMs) throw errors.timeout(TIMED_OUT);
  return deadline - nowMs;
}
