import { describeRequest, type Operation } from '../clients/operation.ts';
import { require } from './violation.ts';

/**
 * Checks that every rejection was justified: the revision was compacted or in the future, or the store was
 * full.
 */
export function checkRefusals(operations: readonly Operation[]): void {
  checkReads(operations);
  checkAlarm(operations);
}

function checkReads(operations: readonly Operation[]): void {
  const compactions = operations.flatMap(({ request, ...rest }) =>
    request.type === 'compact' && rest.outcome !== 'refused' ? [{ ...rest, revision: request.revision }] : [],
  );
  for (const { request, outcome, reason, invokedMs, returnedMs, answer } of operations) {
    if (request.type !== 'range' || request.range.revision === 0) continue;
    const { revision, isSerializable } = request.range;
    const reported = (what: string) => () => `${describeRequest(request)} ${what}`;
    if (outcome === 'ok' && !isSerializable) {
      const isGone = compactions.some(
        (each) => each.outcome === 'ok' && each.returnedMs < invokedMs && each.revision > revision,
      );
      require(!isGone, 'read-compacted', reported('succeeded, although the revision was compacted'));
      require(revision <= (answer?.revision ?? 0), 'read-future', reported(
        'succeeded before the revision existed',
      ));
    }
    if (reason === 'compacted') {
      const isPossible = compactions.some((each) => each.invokedMs < returnedMs && each.revision > revision);
      require(isPossible, 'refusal', reported(
        'was rejected as compacted, but no such compaction was requested',
      ));
    }
    if (reason === 'futureRevision' && !isSerializable) {
      const isKnown = operations.some(
        (each) =>
          each.outcome === 'ok' && each.returnedMs < invokedMs && (each.answer?.revision ?? 0) >= revision,
      );
      require(!isKnown, 'refusal', reported(
        'was rejected as a future revision, but that revision had already been returned',
      ));
    }
  }
}

/**
 * Checks that no put succeeds between the first "no space" error and the first request to disarm the alarm.
 */
function checkAlarm(operations: readonly Operation[]): void {
  const raisedMs = Math.min(
    ...operations.map((each) => (each.reason === 'noSpace' ? each.returnedMs : Infinity)),
  );
  const clearedMs = Math.min(
    ...operations.map(({ request, invokedMs }) => (request.type === 'disarm' ? invokedMs : Infinity)),
  );
  for (const { request, outcome, invokedMs, returnedMs } of operations) {
    if (request.type !== 'put' || outcome !== 'ok') continue;
    require(invokedMs <= raisedMs || returnedMs >= clearedMs, 'no-space', () =>
      `${describeRequest(request)} was accepted by a store that had reported that it was full`);
  }
}
