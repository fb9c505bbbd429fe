import { covers } from '../clients/rich-request.ts';
import { require } from './violation.ts';

/** One change of one key, with the previous state of the key. */
export interface Change {
  readonly key: string;
  /** `undefined` for a deletion. */
  readonly value: string | undefined;
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: number;
  /** The key before the change; undefined if it did not exist. */
  readonly previous: Change | undefined;
}

/**
 * A change in the form that a member reports. It has no `previous` field, because `Revisions` computes that.
 */
export type ReportedChange = Omit<Change, 'previous'>;

/**
 * The store's history: every change that any member has applied, by revision. All members must report the
 * same history, even across restarts (Raft's state machine safety). Each revision must also be consistent
 * with the earlier ones.
 */
export class Revisions {
  readonly #byRevision = new Map<number, readonly Change[]>();
  readonly #byKey = new Map<string, Change[]>();
  readonly #valueAt = new Map<string, number>();
  /** Changes that rewrote a key with its existing value, as a put with `ignoreValue` does. */
  readonly echoes: Change[] = [];
  #last: number;

  /** `base` is the revision of the empty store with which this history begins. */
  constructor(base = 1) {
    this.#last = base;
  }

  get last(): number {
    return this.#last;
  }

  at(revision: number): readonly Change[] {
    return this.#byRevision.get(revision) ?? [];
  }

  has(revision: number): boolean {
    return this.#byRevision.has(revision);
  }

  /** Returns the revision at which a value was written. Each value is written by only one request. */
  revisionOf(value: string): number | undefined {
    return this.#valueAt.get(value);
  }

  /** Whether the key was ever attached to the lease. */
  wasAttached(key: string, lease: number): boolean {
    return (this.#byKey.get(key) ?? []).some((change) => change.lease === lease);
  }

  /** Returns the state of a key at a revision. */
  get(key: string, revision: number): Change | undefined {
    const history = this.#byKey.get(key) ?? [];
    let low = 0;
    let high = history.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((history[middle]?.revision ?? 0) <= revision) low = middle + 1;
      else high = middle;
    }
    const change = history[low - 1];
    return change?.value === undefined ? undefined : change;
  }

  /**
   * Returns the keys that existed at the revision, in key order. The range is `start <= key < end`, or just
   * `start` if `end` is undefined.
   */
  range(start: string, end: string | undefined, revision: number): Change[] {
    const keys = end === undefined ? [start] : [...this.#byKey.keys()].filter((k) => k >= start && k < end);
    return keys
      .toSorted()
      .map((key) => this.get(key, revision))
      .filter((found) => found !== undefined);
  }

  /** Returns all changes to a key range in the revisions `from..to`. */
  changes(start: string, end: string | undefined, from: number, to: number): Change[] {
    const found: Change[] = [];
    for (let revision = from; revision <= to; revision++) {
      found.push(...this.at(revision).filter(({ key }) => covers({ key: start, end }, key)));
    }
    return found;
  }

  /**
   * Reports the changes that a member has applied as `revision`. Returns true if no member has reported this
   * revision before.
   */
  report(node: string, revision: number, reported: readonly ReportedChange[]): boolean {
    const known = this.#byRevision.get(revision);
    if (known !== undefined) {
      const isSame = describeChanges(known) === describeChanges(reported);
      require(isSame, 'state-machine', () =>
        `${node} has at revision ${revision}: ${describeChanges(reported)}, but other members have ${describeChanges(known)}`);
      return false;
    }
    require(revision === this.#last + 1, 'state-machine', () =>
      `${node} reached revision ${revision}, but no member reported ${this.#last + 1}`);
    this.#last = revision;
    this.#byRevision.set(
      revision,
      reported.map((each) => this.#add(each)),
    );
    return true;
  }

  #add(reported: ReportedChange): Change {
    const { key, value, revision } = reported;
    const previous = this.get(key, revision);
    const version = value === undefined ? 0 : (previous?.version ?? 0) + 1;
    const createRevision = value === undefined ? 0 : (previous?.createRevision ?? revision);
    require(reported.version === version && reported.createRevision === createRevision, 'mvcc', () =>
      `revision ${revision} of ${key}: version ${reported.version} created ${reported.createRevision}, ` +
      `expected ${version} and ${createRevision}`);
    require(value !== undefined || previous !== undefined, 'mvcc', () =>
      `revision ${revision} deletes ${key}, which did not exist`);
    if (value !== undefined) {
      const before = this.#valueAt.get(value);
      const isEcho = before !== undefined && previous?.value === value;
      require(before === undefined || isEcho, 'applied-twice', () =>
        `${value} was written in revisions ${before} and ${revision}`);
      if (!isEcho) this.#valueAt.set(value, revision);
    }
    const change = { ...reported, previous };
    if (value !== undefined && previous?.value === value) this.echoes.push(change);
    const history = this.#byKey.get(key);
    if (history === undefined) this.#byKey.set(key, [change]);
    else history.push(change);
    return change;
  }
}

export function describeChanges(changes: readonly ReportedChange[]): string {
  return changes
    .map(({ key, value, version, createRevision, lease }) => {
      const what = value === undefined ? 'deleted' : `= ${value} v${version} c${createRevision}`;
      return `${key} ${what}${lease === 0 ? '' : ` lease ${lease}`}`;
    })
    .join(', ');
}
