/** The backoff before a failed pod is replaced, and the failure counts that the replacement inherits. */
import { isPodTerminal, type Job } from '@kubelab/api';
import { type Cached, timeMs } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { hasFailed } from './count.ts';
import { judgeFailure } from './failure-policy.ts';
import { hasValidIndex, ignoredFailuresOf, failuresOf, indexOf } from './indexes.ts';

const BACKOFF_FIRST_MS = 10_000;
const BACKOFF_MAX_MS = 600_000;

function backoffMs(failures: number, lastMs: number, nowMs: number): number {
  return Math.max(0, lastMs + Math.min(BACKOFF_MAX_MS, BACKOFF_FIRST_MS * 2 ** (failures - 1)) - nowMs);
}

/**
 * Returns the remaining backoff. The backoff is 10 s after the first failure, and doubles with each
 * consecutive failure, up to 10 minutes.
 */
export function msUntilRetry(pods: readonly CachedPod[], nowMs: number): number {
  const ended = pods
    .filter(isPodTerminal)
    .map((pod) => ({ atMs: finishedMs(pod), isFailed: pod.status?.phase === 'Failed' }));
  const lastSuccessMs = Math.max(0, ...ended.filter(({ isFailed }) => !isFailed).map(({ atMs }) => atMs));
  const failures = ended.filter(({ isFailed, atMs }) => isFailed && atMs > lastSuccessMs);
  if (failures.length === 0) return 0;
  return backoffMs(failures.length, Math.max(...failures.map(({ atMs }) => atMs)), nowMs);
}

function finishedMs(pod: CachedPod): number {
  const ends = (pod.status?.containerStatuses ?? []).map(({ state }) =>
    timeMs(state?.terminated?.finishedAt),
  );
  return Math.max(timeMs(pod.metadata.creationTimestamp), ...ends);
}

/** Returns the last failed pod of each index that has neither a replacement pod nor a final result. */
export function lastFailures(
  job: Cached<Job>,
  pods: readonly CachedPod[],
  taken: ReadonlySet<number | undefined>,
): ReadonlyMap<number, CachedPod> {
  const last = new Map<number, CachedPod>();
  for (const pod of pods) {
    const index = indexOf(pod);
    if (index === undefined || taken.has(index) || !hasValidIndex(job, pod) || !hasFailed(job, pod)) continue;
    const other = last.get(index);
    if (other === undefined || isLater(pod, other)) last.set(index, pod);
  }
  return last;
}

function isLater(a: CachedPod, b: CachedPod): boolean {
  const difference = attemptsOf(a) - attemptsOf(b);
  return difference > 0 || (difference === 0 && finishedMs(a) >= finishedMs(b));
}

function attemptsOf(pod: CachedPod): number {
  return failuresOf(pod) + ignoredFailuresOf(pod);
}

/** Returns the failure counts and the remaining backoff for an index's next pod. */
export function afterFailure(
  job: Cached<Job>,
  last: CachedPod | undefined,
  nowMs: number,
): { readonly waitMs: number; readonly failures: number; readonly ignored: number } {
  if (last === undefined) return { waitMs: 0, failures: 0, ignored: 0 };
  const isIgnored = judgeFailure(job, last).action === 'Ignore';
  return {
    waitMs: backoffMs(attemptsOf(last) + 1, finishedMs(last), nowMs),
    failures: failuresOf(last) + Number(!isIgnored),
    ignored: ignoredFailuresOf(last) + Number(isIgnored),
  };
}
