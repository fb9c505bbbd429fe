/**
 * Pure functions that find the revision that etcd had at a given time. etcd does not record the time of a
 * revision, but each node renews its Lease about once a second. Reading the Leases at a past revision
 * therefore reveals that revision's time. The search narrows the range between such known (time, revision)
 * pairs.
 */
export interface Known {
  readonly revision: number;
  readonly timeMs: number;
}

/**
 * The search for the revision at a given time stops once it is accurate to this many milliseconds. That is
 * about the interval between two Lease renewals.
 */
export const PRECISION_MS = 1100;
export const PROBES_MAX = 14;

/** Returns `marks` with `mark` added, sorted by revision and without duplicates. */
export function withMark(marks: readonly Known[], mark: Known): Known[] {
  return [...marks.filter(({ revision }) => revision !== mark.revision), mark].sort(
    (a, b) => a.revision - b.revision,
  );
}

export type Guess =
  | { readonly isFound: true; readonly mark: Known }
  /** Not found yet: the caller has to look up the time of the revision `probe` next. */
  | { readonly isFound: false; readonly probe: number };

/**
 * Performs one step of the search for the revision at `timeMs`. Returns either the closest known (time,
 * revision) pair at or before `timeMs`, or the revision to look up next.
 *
 * `marks` must contain the newest revision. `floor` is the oldest available revision.
 */
export function guessRevision(marks: readonly Known[], timeMs: number, floor: number): Guess | undefined {
  const newest = marks.at(-1);
  if (newest === undefined) return undefined;
  if (timeMs >= newest.timeMs) return { isFound: true, mark: newest };
  const before = marks.findLast((mark) => mark.timeMs <= timeMs);
  const after = marks.find((mark) => mark.timeMs > timeMs) ?? newest;
  if (before === undefined) {
    // The target time is earlier than all known (time, revision) pairs. Extrapolate backwards and overshoot
    // by 20%, so that the next probe lands before the target.
    const oldest = marks[0] ?? newest;
    if (oldest.revision <= floor) return { isFound: true, mark: oldest };
    const perMs =
      newest === oldest ? 0.01 : (newest.revision - oldest.revision) / (newest.timeMs - oldest.timeMs);
    const step = Math.ceil((oldest.timeMs - timeMs) * Math.max(perMs, 0.001) * 1.2) + 1;
    return { isFound: false, probe: Math.max(floor, oldest.revision - step) };
  }
  const gap = after.revision - before.revision;
  if (gap <= 1 || timeMs - before.timeMs <= PRECISION_MS) return { isFound: true, mark: before };
  const share = (timeMs - before.timeMs) / (after.timeMs - before.timeMs);
  const probe = before.revision + Math.round(gap * share);
  return { isFound: false, probe: Math.min(after.revision - 1, Math.max(before.revision + 1, probe)) };
}

/** Returns the latest `renewTime` of the Leases, or undefined if there is none. */
export function timeOfLeases(
  leases: readonly { readonly spec?: { readonly renewTime?: string | undefined } | undefined }[],
): number | undefined {
  const times = leases.flatMap(({ spec }) =>
    spec?.renewTime === undefined ? [] : [Date.parse(spec.renewTime)],
  );
  return times.length === 0 ? undefined : Math.max(...times);
}
