import {
  guessRevision,
  type Known,
  PROBES_MAX,
  timeOfLeases,
  withMark,
} from '../../../src/core/revisions.ts';
import { ApiError, kube } from '../api/http.ts';
import type { Moment } from '../api/moment.ts';
import type { LeaseObject } from '../board/types.ts';

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
/** The permission that finding a moment needs. */
export const LIST_LEASES = {
  verb: 'list',
  group: 'coordination.k8s.io',
  resource: 'leases',
  namespace: 'kube-node-lease',
};

/** Known pairs of time and revision. They never change, so they are cached until the page is reloaded. */
let marks: readonly Known[] = [];
/** The oldest uncompacted etcd revision, as far as this page knows. */
let floor = 1;

interface Leases {
  readonly metadata: { readonly resourceVersion?: string };
  readonly items: readonly LeaseObject[] | null;
}

/** Returns etcd's revision at `timeMs`, or the oldest available revision if that one has been compacted. */
export async function findMoment(
  timeMs: number,
  signal: AbortSignal,
): Promise<Moment & { readonly isOldest: boolean }> {
  const now = await kube<Leases>(LEASES, { signal });
  // Match revisions to times by the timestamps in the Leases, because the browser's clock may differ from the
  // cluster's.
  learn(Number(now.metadata.resourceVersion), now.items ?? []);
  for (let probes = 0; probes < PROBES_MAX; probes++) {
    const guess = guessRevision(marks, timeMs, floor);
    if (guess === undefined) break;
    if (guess.isFound)
      return { ...guess.mark, isOldest: guess.mark.revision <= floor && guess.mark.timeMs > timeMs };
    try {
      const { items } = await kube<Leases>(
        `${LEASES}?resourceVersion=${guess.probe}&resourceVersionMatch=Exact`,
        { signal },
      );
      // A revision without any Lease is older than the first node, so its time is unknown. Treat that
      // revision as compacted.
      if (!learn(guess.probe, items ?? [])) floor = Math.max(floor, guess.probe + 1);
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 410) throw error;
      floor = Math.max(floor, guess.probe + 1);
      marks = marks.filter(({ revision }) => revision >= floor);
    }
  }
  const best = marks.findLast((mark) => mark.timeMs <= timeMs) ?? marks[0];
  if (best === undefined)
    throw new Error('No history is available yet, because no node has renewed its Lease.');
  return { ...best, isOldest: best.timeMs > timeMs };
}

function learn(revision: number, leases: readonly LeaseObject[]): boolean {
  const timeMs = timeOfLeases(leases);
  if (timeMs === undefined) return false;
  marks = withMark(marks, { revision, timeMs });
  return true;
}
