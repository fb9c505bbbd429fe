import { LeasePromises } from '../checks/leases.ts';
import { Revisions } from '../checks/revisions.ts';
import { checkByRevision } from '../checks/serial-order.ts';
import { require } from '../checks/violation.ts';
import { WatchCheck } from '../checks/watch-check.ts';
import { checkKeys } from '../checks/wgl.ts';
import type { Operation, Seen } from '../clients/operation.ts';
import type { Received } from '../clients/received.ts';
import type { ReportedHistory } from './reported-history.ts';
import type { WatchedRange } from './real-watch.ts';

/** Everything observed on a real cluster between two moments at which it was idle. */
export interface Observations {
  /**
   * `base` is the store's revision at the beginning, when it was empty. `last` is its revision at the end.
   */
  readonly base: number;
  readonly last: number;
  readonly operations: readonly Operation[];
  readonly reportedHistory: ReportedHistory;
  readonly watches: readonly { readonly range: WatchedRange; readonly log: readonly Received[] }[];
  readonly compactedMax: number;
  /** Whether to check that leases last for their full TTL. */
  readonly keepsLeases: boolean;
  /** The keys that each member has at the end of the run, by member. */
  readonly contents: ReadonlyMap<string, readonly Seen[]>;
}

export interface Sums {
  readonly operationCount: number;
  readonly answeredCount: number;
  readonly unknownCount: number;
  readonly revisionCount: number;
  readonly watchEventCount: number;
  readonly keysSearched: number;
}

/**
 * Checks that all observations are consistent with each other, and returns summary counts. Throws `Violation`
 * if they are not.
 */
export function accountsOf(story: Observations): Sums {
  const { base, last, operations, reportedHistory } = story;
  const revisions = new Revisions(base);
  reportedHistory.write(revisions, last);
  const count = (outcome: Operation['outcome']): number =>
    operations.filter((operation) => operation.outcome === outcome).length;
  if (story.keepsLeases) checkLeases(story, revisions);
  const watchEventCount = checkWatches(story, revisions);
  checkByRevision(operations, revisions);
  checkContents(story, revisions);
  return {
    operationCount: operations.length,
    answeredCount: count('ok'),
    unknownCount: count('unknown'),
    revisionCount: last - base,
    watchEventCount,
    keysSearched: checkKeys(operations),
  };
}

/**
 * Checks that no lease expired early. A delay in observing a change only makes an expiry look later, so it
 * cannot cause a false alarm.
 */
function checkLeases({ base, last, operations, reportedHistory }: Observations, revisions: Revisions): void {
  const promises = new LeasePromises();
  for (const operation of operations) promises.asked(operation);
  for (const operation of operations.toSorted((a, b) => a.returnedMs - b.returnedMs))
    promises.answered(operation);
  for (let revision = base + 1; revision <= last; revision++)
    for (const change of revisions.at(revision)) promises.applied(change, reportedHistory.heardMs(revision));
}

function checkWatches({ watches, last, compactedMax }: Observations, revisions: Revisions): number {
  let eventCount = 0;
  for (const { range, log } of watches) {
    const check = new WatchCheck({
      ...range,
      next: range.from,
      revisions,
      compactedMax: () => compactedMax,
    });
    for (const received of log) if (isWithin(received, last)) check.take(received);
    require(check.isCurrent(), 'watch', () => `${range.name} is missing the events after ${check.next - 1}`);
    eventCount += check.eventCount;
  }
  return eventCount;
}

/**
 * Reports whether a response falls within the observed period, which ends at revision `last`. Later responses
 * are ignored.
 */
function isWithin({ type, revision, events }: Received, last: number): boolean {
  return type === 'events' ? (events.at(-1)?.revision ?? 0) <= last : type !== 'progress' || revision <= last;
}

function checkContents({ contents, last }: Observations, revisions: Revisions): void {
  const real = revisions
    .range('a', 'z', last)
    .map(({ key, value, revision }) => `${key}=${value} m${revision}`)
    .join();
  for (const [member, found] of contents) {
    const reported = found.map(({ key, value, modRevision }) => `${key}=${value} m${modRevision}`).join();
    require(reported === real, 'content', () => `${member} holds [${reported}], its history says [${real}]`);
  }
}
