import type { Job } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { judgeFailure } from './failure-policy.ts';

export const INDEX = 'batch.kubernetes.io/job-completion-index';
/** Number of earlier failures of this pod's index. */
export const INDEX_FAILURES = 'batch.kubernetes.io/job-index-failure-count';
/** Number of earlier failures that the failure policy ignored. */
export const INDEX_IGNORED_FAILURES = 'batch.kubernetes.io/job-index-ignored-failure-count';

export function isIndexed(job: Cached<Job>): boolean {
  return job.spec.completionMode === 'Indexed';
}

export function indexOf(pod: CachedPod): number | undefined {
  const text = pod.metadata.annotations?.[INDEX];
  return text === undefined || !/^\d+$/.test(text) ? undefined : Number(text);
}

/** Returns false if the pod's index is out of range, which happens after an Indexed Job is scaled down. */
export function hasValidIndex(job: Cached<Job>, pod: CachedPod): boolean {
  return !isIndexed(job) || (indexOf(pod) ?? Number.POSITIVE_INFINITY) < (job.spec.completions ?? 0);
}

/** Parses `0,2-4` into a set of indexes below `limit`. */
export function parseIndexes(text: string | undefined, limit = Number.POSITIVE_INFINITY): Set<number> {
  const indexes = new Set<number>();
  for (const part of (text ?? '').split(',').filter((entry) => entry !== '')) {
    const [from = 0, to = from] = part.split('-').map(Number);
    for (let index = from; index <= Math.min(to, limit - 1); index++) indexes.add(index);
  }
  return indexes;
}

/**
 * Formats a set of indexes, for example as `0,1,3-5`. Three or more consecutive indexes are written as a
 * range.
 */
export function rangesText(indexes: ReadonlySet<number>): string {
  const parts: string[] = [];
  const sorted = [...indexes].sort((a, b) => a - b);
  for (let i = 0; i < sorted.length;) {
    let last = i;
    while (sorted[last + 1] === (sorted[last] ?? 0) + 1) last++;
    parts.push(last === i ? `${sorted[i]}` : `${sorted[i]}${last === i + 1 ? ',' : '-'}${sorted[last]}`);
    i = last + 1;
  }
  return parts.join(',');
}

export function completedIndexes(job: Cached<Job>, pods: readonly CachedPod[]): Set<number> {
  const indexes = parseIndexes(job.status?.completedIndexes, job.spec.completions);
  for (const pod of pods) {
    const index = indexOf(pod);
    if (pod.status?.phase === 'Succeeded' && index !== undefined && hasValidIndex(job, pod))
      indexes.add(index);
  }
  return indexes;
}

/**
 * Returns the failed indexes: those that exceeded `backoffLimitPerIndex` or matched a `FailIndex` rule of the
 * pod failure policy.
 */
export function failedIndexes(
  job: Cached<Job>,
  failures: readonly CachedPod[],
  completed: ReadonlySet<number>,
): Set<number> | undefined {
  const limit = job.spec.backoffLimitPerIndex;
  if (limit === undefined) return undefined;
  const indexes = parseIndexes(job.status?.failedIndexes, job.spec.completions);
  for (const pod of failures) {
    const index = indexOf(pod);
    if (index === undefined || completed.has(index) || !hasValidIndex(job, pod)) continue;
    const { action } = judgeFailure(job, pod);
    if (action === 'FailIndex' || (action !== 'Ignore' && failuresOf(pod) >= limit)) indexes.add(index);
  }
  return indexes;
}

export function failuresOf(pod: CachedPod): number {
  return Number(pod.metadata.annotations?.[INDEX_FAILURES] ?? 0);
}

export function ignoredFailuresOf(pod: CachedPod): number {
  return Number(pod.metadata.annotations?.[INDEX_IGNORED_FAILURES] ?? 0);
}
