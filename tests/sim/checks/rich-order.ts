import { describeRequest, type Operation } from '../clients/operation.ts';
import { type Keys, type TxnSpec, writesOf } from '../clients/rich-request.ts';
import { runRange, runTxn } from './model.ts';
import { describeChanges, type Revisions } from './revisions.ts';
import { require } from './violation.ts';

/**
 * Checks the responses and effects of complex requests (`RichRequest`) against the model. Unanswered requests
 * are checked too, if they took effect.
 */
export function checkRich(operations: readonly Operation[], revisions: Revisions): void {
  const hashes = new Map<string, number>();
  for (const operation of operations) {
    const { request, outcome } = operation;
    if (request.type === 'txn' && outcome !== 'refused') checkTxn(operation, request.txn, revisions);
    if (outcome !== 'ok' || operation.answer === undefined) continue;
    const { text = '', revision, hash = 0, keys = [] } = operation.answer;
    if (request.type === 'range') {
      const expected = runRange(revisions, revision, request.range);
      require(text === expected, 'wrong-answer', () =>
        `${describeRequest(request)} at revision ${revision}: ${text}, expected ${expected}`);
    }
    if (request.type === 'hash-kv') {
      const known = hashes.get(text) ?? hash;
      hashes.set(text, hash);
      require(known === hash, 'hash-kv', () => `two hashes of revisions ${text}: ${known} and ${hash}`);
    }
    if (request.type === 'time-to-live') {
      for (const key of keys)
        require(revisions.wasAttached(key, request.lease), 'wrong-answer', () =>
          `${key} is reported as attached to lease ${request.lease}, but never was`);
    }
  }
  checkEchoes(operations, revisions);
}

/** Returns the values that this request may write. Each value is unique to one request. */
export function valuesOf(request: Operation['request']): string[] {
  if (request.type === 'put' || request.type === 'cas') return [request.value];
  if (request.type !== 'txn') return [];
  return writesOf(request.txn).flatMap((spec) => (spec.op === 'put' && !spec.keepsValue ? [spec.value] : []));
}

/** Finds the revision at which an unanswered request took effect, by looking up its values in the history. */
export function placeByValues(request: Operation['request'], revisions: Revisions): number | undefined {
  return valuesOf(request).flatMap((value) => revisions.revisionOf(value) ?? [])[0];
}

/** The ranges that the request deletes or may delete. */
export function deletionsOf(request: Operation['request']): readonly Keys[] {
  if (request.type === 'delete') return [request];
  if (request.type !== 'txn') return [];
  return writesOf(request.txn).flatMap((spec) => (spec.op === 'delete' ? [spec] : []));
}

function checkTxn({ request, outcome, answer }: Operation, txn: TxnSpec, revisions: Revisions): void {
  const isKnown = outcome === 'ok' && answer !== undefined;
  const placed = isKnown ? answer.revision : placeByValues(request, revisions);
  if (placed === undefined) return;
  const hasWritten = !isKnown || answer.hasWritten === true;
  const model = runTxn(revisions, hasWritten ? placed - 1 : placed, txn);
  if (isKnown)
    require(answer.text === model.text, 'wrong-answer', () =>
      `${describeRequest(request)} at revision ${placed}: ${answer.text}, expected ${model.text}`);
  const done = hasWritten ? describeChanges(revisions.at(placed)) : '';
  const expected = describeChanges(model.changes);
  require(done === expected, 'half-done', () =>
    `${describeRequest(request)} is revision ${placed}: ${done}, expected ${expected}`);
}

/** A transaction that may have rewritten keys with their existing values. */
interface Keeper {
  readonly keys: ReadonlySet<string>;
  /**
   * The revision in the transaction's response. Undefined if there was no response, in which case the
   * transaction may have been applied at any revision, but at most once.
   */
  readonly revision: number | undefined;
}

/**
 * Checks that no write was applied twice. Every put has a unique value, so a value can only appear at a later
 * revision through a put with `ignoreValue`.
 *
 * Such a put must be in the transaction whose response has that revision, or in a transaction that got no
 * response. Each transaction can account for only one revision.
 */
export function checkEchoes(operations: readonly Operation[], revisions: Revisions): void {
  const keepers = operations.flatMap(({ request, outcome, answer }): Keeper[] => {
    if (request.type !== 'txn' || outcome === 'refused') return [];
    if (outcome === 'ok' && answer?.hasWritten !== true) return [];
    const puts = writesOf(request.txn).filter((spec) => spec.op === 'put');
    const keys = new Set(puts.filter(({ keepsValue }) => keepsValue).map(({ key }) => key));
    return [{ keys, revision: outcome === 'ok' ? answer?.revision : undefined }];
  });
  const unanswered = keepers.filter(({ revision }) => revision === undefined);
  const causes = new Map<Keeper, Echo>();
  for (const echo of echoesOf(revisions)) {
    const isKnown = keepers.some((keeper) => keeper.revision === echo.revision && hasPut(keeper, echo));
    require(isKnown || findCause(echo, unanswered, causes, new Set()), 'applied-twice', () =>
      `${echo.values.join(', ')} was written again, in revision ${echo.revision}`);
  }
}

/** Values that had been written before and were written again in one revision. */
interface Echo {
  readonly revision: number;
  readonly keys: readonly string[];
  readonly values: readonly string[];
}

function echoesOf(revisions: Revisions): Echo[] {
  const byRevision = Map.groupBy(revisions.echoes, ({ revision }) => revision);
  return [...byRevision].map(([revision, changes]) => {
    const values = changes.map(({ value }) => value ?? '');
    return { revision, keys: changes.map(({ key }) => key), values };
  });
}

function hasPut({ keys }: Keeper, echo: Echo): boolean {
  return echo.keys.every((key) => keys.has(key));
}

/**
 * Finds a transaction that got no response and could have written the values in `echo`. If that transaction
 * is already matched to another revision, tries to find a different transaction for that revision. This is
 * the augmenting path search of bipartite matching.
 */
function findCause(
  echo: Echo,
  unanswered: readonly Keeper[],
  causes: Map<Keeper, Echo>,
  asked: Set<Keeper>,
): boolean {
  for (const keeper of unanswered) {
    if (asked.has(keeper) || !hasPut(keeper, echo)) continue;
    asked.add(keeper);
    const other = causes.get(keeper);
    if (other !== undefined && !findCause(other, unanswered, causes, asked)) continue;
    causes.set(keeper, echo);
    return true;
  }
  return false;
}
