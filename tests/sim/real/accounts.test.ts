import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Operation, Request, Seen } from '../clients/operation.ts';
import type { Received, SeenEvent } from '../clients/received.ts';
import { accountsOf, type Observations } from './accounts.ts';
import { ReportedHistory } from './reported-history.ts';

const BASE = 10;
const event = (revision: number, value: string | undefined, version: number, lease = 0): SeenEvent => {
  const createRevision = value === undefined ? 0 : BASE + 1;
  return { key: 'k1', value, revision, createRevision, version, lease, previous: undefined };
};
const A = event(11, 'a', 1);
const B = event(12, 'b', 2);
const reported = (...events: SeenEvent[]): Received => ({
  type: 'events',
  revision: 12,
  events,
  compactRevision: 0,
});
const seen = ({ revision, value = '', ...rest }: SeenEvent): Seen => ({
  ...rest,
  value,
  modRevision: revision,
});

function put(value: string, revision: number, previous: readonly Seen[], at = revision): Operation {
  const request: Request = { type: 'put', key: 'k1', value, lease: 0 };
  const answer = { revision, previous };
  return { client: 1, request, invokedMs: at, returnedMs: at + 0.5, outcome: 'ok', answer };
}

interface Telling {
  readonly members?: Readonly<Record<string, readonly SeenEvent[]>>;
  readonly operations?: readonly Operation[];
  readonly contents?: readonly (readonly Seen[])[];
  readonly log?: readonly Received[];
  readonly heardMs?: number;
}

/**
 * Builds the observations of two puts, as reported by two members. A test can override any part with wrong
 * data.
 */
function story({
  members = { m1: [A, B], m2: [A, B] },
  operations,
  contents,
  log,
  heardMs = 20,
}: Telling): Observations {
  const reportedHistory = new ReportedHistory(BASE);
  for (const [member, events] of Object.entries(members))
    reportedHistory.heard(member, reported(...events), heardMs);
  const range = { name: 'w', start: 'k0', end: 'k9', hasPrevKv: false, from: BASE + 1 };
  return {
    base: BASE,
    last: 12,
    operations: operations ?? [put('a', 11, []), put('b', 12, [seen(A)])],
    reportedHistory,
    watches: [{ range, log: log ?? [reported(A), reported(B)] }],
    compactedMax: 0,
    keepsLeases: true,
    contents: new Map((contents ?? [[seen(B)], [seen(B)]]).map((content, i) => [`m${i + 1}`, content])),
  };
}

const leased = event(11, 'a', 1, 7);
const gone = event(12, undefined, 0);
const lease = (type: 'grant' | 'revoke', invokedMs: number): Operation => {
  const request: Request = type === 'grant' ? { type, lease: 7, ttlSeconds: 2 } : { type, lease: 7 };
  const answer = { revision: 11, ttlSeconds: 2 };
  return { client: 1, request, invokedMs, returnedMs: invokedMs + 1, outcome: 'ok', answer };
};
const leasedPut: Operation = {
  ...put('a', 11, []),
  request: { type: 'put', key: 'k1', value: 'a', lease: 7 },
};
const expiry = (heardMs: number, more: readonly Operation[] = []): Telling => ({
  members: { m1: [leased, gone] },
  operations: [lease('grant', 0), leasedPut, ...more],
  contents: [[]],
  log: [reported(leased), reported(gone)],
  heardMs,
});

const cases: readonly [string, Telling, RegExp | undefined][] = [
  ['a consistent history', {}, undefined],
  [
    'an acknowledged write is missing from the history',
    { members: { m1: [A] } },
    /no member reports revision 12/,
  ],
  [
    'members report different writes',
    { members: { m1: [A, B], m2: [A, event(12, 'c', 2)] } },
    /state-machine/,
  ],
  ['a member reports a revision twice', { members: { m1: [A, B], m2: [A, B, B] } }, /state-machine/],
  [
    'a write is applied twice',
    {
      members: { m1: [A, event(12, 'a', 2)] },
      operations: [put('a', 11, [])],
      log: [reported(A), reported(event(12, 'a', 2))],
      contents: [[seen(event(12, 'a', 2))]],
    },
    /applied-twice/,
  ],
  ['a watch misses the last write', { log: [reported(A)] }, /watch: w is missing/],
  ['a watch receives an event twice', { log: [reported(A), reported(A, B)] }, /watch: w at 12/],
  ['a member ends with different data', { contents: [[seen(B)], [seen(A)]] }, /content: m2/],
  ['a member ends with no data', { contents: [[seen(B)], []] }, /content: m2/],
  [
    'an acknowledged write was replaced by another',
    { operations: [put('a', 11, []), put('c', 12, [seen(A)])] },
    /lost-write|no-cause/,
  ],
  ['a write that no client requested', { operations: [put('a', 11, [])] }, /no-cause/],
  [
    'revisions that contradict real time',
    { operations: [put('a', 11, [], 30), put('b', 12, [seen(A)], 12)] },
    /real-time/,
  ],
  ['a lease that expires on time', expiry(2500), undefined],
  ['a lease that expires early', expiry(1500), /lease-early/],
  ['a lease that was revoked', expiry(1500, [lease('revoke', 1400)]), undefined],
  ['a lease that vanishes before it is revoked', expiry(1500, [lease('revoke', 1600)]), /lease-early/],
];

describe('checking the histories of real processes', () => {
  for (const [name, telling, wrong] of cases) {
    test(name, () => {
      if (wrong === undefined) accountsOf(story(telling));
      else assert.throws(() => accountsOf(story(telling)), wrong);
    });
  }
});
