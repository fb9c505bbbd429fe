import { describeRequest, type Operation, type Seen } from '../clients/operation.ts';
import { covers, type TxnSpec } from '../clients/rich-request.ts';
import { checkRefusals } from './refusals.ts';
import type { Change, Revisions } from './revisions.ts';
import { checkRich, deletionsOf, placeByValues, valuesOf } from './rich-order.ts';
import { require } from './violation.ts';

/**
 * Checks strict serializability. Ordering all operations by revision must give a legal serial order that
 * respects real time. Unanswered operations are included if they took effect. Every revision must have a
 * cause.
 */
export function checkByRevision(operations: readonly Operation[], revisions: Revisions): void {
  for (const operation of operations) checkAnswer(operation, revisions);
  for (const operation of operations) checkRefused(operation, revisions);
  checkRealTime(operations, revisions);
  checkCauses(operations, revisions);
  checkRich(operations, revisions);
  checkRefusals(operations);
}

/** Checks that the response matches what a fault-free store would return at this revision. */
function checkAnswer({ request, outcome, answer }: Operation, revisions: Revisions): void {
  if (outcome !== 'ok' || answer === undefined) return;
  const { revision } = answer;
  const wrong = (what: string) => () =>
    `${describeRequest(request)} was answered at revision ${revision}: ${what}`;
  const same = (name: string, reported: readonly Seen[] | undefined, real: readonly Change[]): void => {
    const [a, b] = [reported ?? [], real].map(textOf);
    require(a === b, 'wrong-answer', wrong(`${name} is reported as [${a}], but is [${b}]`));
  };
  const changes = revisions.at(revision);
  require(revision <= revisions.last, 'wrong-answer', wrong('no member has that revision'));
  if (request.type === 'get')
    same('content', answer.found, revisions.range(request.key, request.end, revision));
  if (request.type === 'put') {
    require(isPutOf(changes, request), 'lost-write', wrong('the revision contains other changes'));
    same('previous', answer.previous, revisions.range(request.key, undefined, revision - 1));
  }
  if (request.type === 'cas') {
    const at = answer.succeeded === true ? revision - 1 : revision;
    const mod = revisions.get(request.key, at)?.revision ?? 0;
    require((mod === request.expected) === (answer.succeeded === true), 'wrong-answer', wrong(
      `mod revision was ${mod}, and it ${answer.succeeded === true ? 'succeeded' : 'failed'}`,
    ));
    if (answer.succeeded === true)
      require(isPutOf(changes, request), 'lost-write', wrong('the revision contains other changes'));
    else same('content', answer.found, revisions.range(request.key, undefined, revision));
  }
  if (request.type === 'delete') {
    const deleted = answer.previous ?? [];
    if (deleted.length === 0) {
      same('content', [], revisions.range(request.key, request.end, revision));
      return;
    }
    same('previous', deleted, revisions.range(request.key, request.end, revision - 1));
    const keys = changes.filter(({ value }) => value === undefined).map(({ key }) => key);
    require(keys.join() === deleted.map(({ key }) => key).join(), 'lost-write', wrong(
      `it deleted ${keys.join()}`,
    ));
  }
}

function checkRefused({ outcome, request }: Operation, revisions: Revisions): void {
  if (outcome !== 'refused') return;
  for (const value of valuesOf(request)) {
    const revision = revisions.revisionOf(value);
    require(revision === undefined, 'refused-and-done', () =>
      `${describeRequest(request)} was rejected, but was applied as revision ${revision}`);
  }
}

/**
 * Checks real-time order. If operation A was answered before operation B began, A's revision must not be
 * later than B's. If B is a write, A's revision must be strictly earlier.
 */
function checkRealTime(operations: readonly Operation[], revisions: Revisions): void {
  const timed = operations
    .map((operation) => ({ operation, revision: placeOf(operation, revisions) }))
    .filter(({ revision }) => revision !== undefined);
  const byEnd = timed.toSorted((a, b) => a.operation.returnedMs - b.operation.returnedMs);
  let ended = 0;
  let latest: { operation: Operation; revision: number | undefined } | undefined;
  for (const begun of timed.toSorted((a, b) => a.operation.invokedMs - b.operation.invokedMs)) {
    for (; (byEnd[ended]?.operation.returnedMs ?? Infinity) < begun.operation.invokedMs; ended++) {
      const candidate = byEnd[ended];
      if (isStale(candidate?.operation)) continue;
      if ((candidate?.revision ?? 0) > (latest?.revision ?? 0)) latest = candidate;
    }
    if (latest === undefined || isStale(begun.operation)) continue;
    const [first, second] = [latest.revision ?? 0, begun.revision ?? 0];
    const isLegal = isWrite(begun.operation, revisions) ? first < second : first <= second;
    const { operation } = latest;
    require(isLegal, 'real-time', () =>
      `${describeRequest(begun.operation.request)} at ${begun.operation.invokedMs.toFixed(3)} ms has revision ` +
      `${second}, but ${describeRequest(operation.request)} had been answered before with ${first}`);
  }
}

/** Checks that every revision was caused by an operation or by a lease expiry. */
function checkCauses(operations: readonly Operation[], revisions: Revisions): void {
  const written = new Set(operations.flatMap(({ request }) => valuesOf(request)));
  const deletions = operations.flatMap((operation) =>
    operation.outcome === 'refused'
      ? []
      : deletionsOf(operation.request).map((range) => ({ ...operation, range })),
  );
  for (let revision = 2; revision <= revisions.last; revision++) {
    for (const { key, value, previous } of revisions.at(revision)) {
      const isCaused =
        value !== undefined
          ? written.has(value)
          : previous?.lease !== 0 ||
            deletions.some(
              ({ range, outcome, answer }) =>
                covers(range, key) && (outcome !== 'ok' || answer?.revision === revision),
            );
      require(isCaused, 'no-cause', () => `revision ${revision} changes ${key}, but no request explains it`);
    }
  }
}

const PLACELESS: ReadonlySet<Operation['request']['type']> = new Set([
  'grant',
  'keep-alive',
  'revoke',
  'compact',
  'time-to-live',
  'leases',
  'hash-kv',
  'disarm',
  'role',
]);

/** Returns an operation's position in the serial order, or undefined if it cannot be determined. */
function placeOf({ outcome, answer, request }: Operation, revisions: Revisions): number | undefined {
  if (PLACELESS.has(request.type)) return undefined;
  return outcome === 'ok' ? answer?.revision : placeByValues(request, revisions);
}

function isWrite({ request, answer, outcome }: Operation, revisions: Revisions): boolean {
  if (outcome !== 'ok') return true;
  if (request.type === 'delete') return (answer?.previous?.length ?? 0) > 0;
  if (request.type === 'txn') return answer?.hasWritten === true;
  return (
    request.type === 'put' || (request.type === 'cas' && revisions.revisionOf(request.value) !== undefined)
  );
}

function isStale(operation: Operation | undefined): boolean {
  if (operation?.request.type === 'txn') return isEmpty(operation.request.txn);
  if (operation?.request.type === 'range') return operation.request.range.isSerializable;
  return operation?.request.type === 'get' && operation.request.serializable;
}

/**
 * Whether both branches are empty. etcd treats such a transaction as serializable, regardless of its
 * comparisons.
 */
function isEmpty({ success, failure }: TxnSpec): boolean {
  return success.length === 0 && failure.length === 0;
}

function isPutOf(changes: readonly Change[], { key, value }: { key: string; value: string }): boolean {
  return changes.length === 1 && changes[0]?.key === key && changes[0].value === value;
}

function textOf(kvs: readonly (Seen | Change)[]): string {
  return kvs
    .map((kv) => {
      const mod = 'modRevision' in kv ? kv.modRevision : kv.revision;
      return `${kv.key}=${kv.value} m${mod} c${kv.createRevision} v${kv.version}`;
    })
    .join(', ');
}
