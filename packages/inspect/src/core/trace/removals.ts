import type { Step } from './data.ts';

/**
 * Merges the two writes of a pod deletion request into one step. The request first sets the deletionTimestamp
 * and then deletes the pod, and controllers may react to either write. The merged step has the first
 * revision, so that it is older than all reactions. `revisionOf` maps the second revision to the first.
 */
export function joinRemovals(steps: readonly Step[]) {
  const byRevision = new Map(steps.map((step) => [step.revision, step]));
  const firstOf = new Map<number | undefined, number>();
  const joined = new Map<Step, Step>();
  for (const step of steps) {
    const mark = step.verb === 'delete' ? byRevision.get(step.previous ?? 0) : undefined;
    if (mark?.revision === undefined || mark.verb !== 'update' || !isSameRequest(mark, step)) continue;
    firstOf.set(step.revision, mark.revision);
    // Each write's `admitMs` is measured from the start of the request, which the two writes share.
    const storeMs = (step.admitMs ?? 0) + (step.storeMs ?? 0) - (mark.admitMs ?? 0);
    joined.set(mark, {
      ...mark,
      verb: 'delete',
      change: undefined,
      state: undefined,
      storeMs: Math.round(storeMs * 10) / 10,
    });
  }
  const revisionOf = (revision: number) => firstOf.get(revision) ?? revision;
  const withJoinedCauses = (step: Step): Step => {
    const { note } = step;
    if (note === undefined || !note.causes.some(({ revision }) => firstOf.has(revision))) return step;
    const causes = note.causes.map((cause) => ({ ...cause, revision: revisionOf(cause.revision) }));
    return { ...step, note: { ...note, causes } };
  };
  const kept = steps.filter(({ revision }) => !firstOf.has(revision));
  return { steps: kept.map((step) => withJoinedCauses(joined.get(step) ?? step)), revisionOf };
}

function isSameRequest(a: Step, b: Step): boolean {
  return a.resource === 'pods' && a.server === b.server && a.user === b.user && a.atMs === b.atMs;
}
