import type { Revisions, ReportedChange } from '../checks/revisions.ts';
import { require } from '../checks/violation.ts';
import type { Received } from '../clients/received.ts';
import { covers } from '../clients/rich-request.ts';

/**
 * The history of the store as its members report it. Each member is watched from the first revision on,
 * across its restarts. All reports are combined into one history, which checks that they agree.
 */
export class ReportedHistory {
  readonly #base: number;
  readonly #byMember = new Map<string, Map<number, ReportedChange[]>>();
  /**
   * Members whose watch had to be restarted. For a compacted revision, such a member reports only the keys
   * that survived the compaction.
   */
  readonly #partial = new Set<string>();
  /** The time at which each revision was first reported, on the clients' clock. */
  readonly #heardMs = new Map<number, number>();

  /** `base` is the revision at which the store was empty. */
  constructor(base: number) {
    this.#base = base;
  }

  heard(member: string, { type, events, compactRevision }: Received, nowMs: number): void {
    if (type === 'compacted') this.#partial.add(`${member}/${compactRevision}`);
    if (type !== 'events') return;
    const revisions = this.#byMember.get(member) ?? new Map<number, ReportedChange[]>();
    this.#byMember.set(member, revisions);
    for (const { previous: _, ...reported } of events) {
      const { revision } = reported;
      if (this.#partial.has(`${member}/${revision}`)) continue;
      revisions.set(revision, [...(revisions.get(revision) ?? []), reported]);
      if (!this.#heardMs.has(revision)) this.#heardMs.set(revision, nowMs);
    }
  }

  heardMs(revision: number): number {
    return this.#heardMs.get(revision) ?? Infinity;
  }

  /** Returns the last revision up to `max` that changes a key in the range, or 0 if there is none. */
  lastChange({ start, end }: { start: string; end: string | undefined }, max: number): number {
    let last = 0;
    for (const revisions of this.#byMember.values())
      for (const [revision, reported] of revisions)
        if (
          revision > last &&
          revision <= max &&
          reported.some(({ key }) => covers({ key: start, end }, key))
        )
          last = revision;
    return last;
  }

  /**
   * Adds all revisions up to `last` to `into`. Throws `Violation` if no member reported a revision, or if the
   * members' reports for a revision differ.
   */
  write(into: Revisions, last: number): void {
    for (let revision = this.#base + 1; revision <= last; revision++) {
      for (const [member, revisions] of this.#byMember) {
        const reported = revisions.get(revision);
        // A member that was down during a compaction may lack the revision.
        if (reported !== undefined) into.report(member, revision, reported);
      }
      require(into.last === revision, 'state-machine', () => `no member reports revision ${revision}`);
    }
  }
}
