/** Validates lists of conditions of the common type (`metav1.Condition`). */
import { invalid, notSupported, required, unique, withPaths } from '../../field-errors.ts';
import type { Condition } from '../../generated/types.ts';
import { qualifiedNameErrors } from '../../names.ts';
import { atLeastZero, atMostBytes, because, type Errors, qualifiedName } from './checks.ts';

const STATUSES = ['False', 'True', 'Unknown'];
const REASON_BYTES_MAX = 1024;
const MESSAGE_BYTES_MAX = 32 * 1024;
const REASON = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?';
const WRONG_REASON =
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', " +
  "and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  " +
  `or 'ReasonA:ReasonB', regex used for validation is '${REASON}')`;

export function* validateConditions(conditions: readonly Condition[] | undefined, path: string): Errors {
  const types = new Set<string>();
  for (const [condition, at] of withPaths(conditions, path)) {
    yield* unique(`${at}.type`, condition.type, types);
    yield* validateCondition(condition, at);
  }
}

function* validateCondition(condition: Condition, path: string): Errors {
  const { type, status } = condition;
  yield* qualifiedName(`${path}.type`, type);
  if (!STATUSES.includes(status)) yield notSupported(`${path}.status`, status ?? '', STATUSES);
  yield* validateDetails(condition, path);
}

function* validateDetails(condition: Condition, path: string): Errors {
  const { reason, message, lastTransitionTime, observedGeneration = 0 } = condition;
  yield* atLeastZero(`${path}.observedGeneration`, observedGeneration);
  if (!lastTransitionTime) yield required(`${path}.lastTransitionTime`);
  if (!reason) yield required(`${path}.reason`);
  else {
    if (!new RegExp(`^${REASON}$`).test(reason)) yield invalid(`${path}.reason`, reason, WRONG_REASON);
    yield* atMostBytes(`${path}.reason`, reason, REASON_BYTES_MAX);
  }
  yield* atMostBytes(`${path}.message`, message ?? '', MESSAGE_BYTES_MAX);
}

/** Like `validateConditions`, but with the messages that PodCertificateRequests use for missing fields and duplicate types. */
export function* validateMetaConditions(conditions: readonly Condition[], field: string): Errors {
  const types = new Set<string>();
  for (const [condition, at] of withPaths(conditions, field)) {
    yield* unique(at, condition.type, types);
    yield* validateMetaCondition(condition, at);
  }
}

function* validateMetaCondition(condition: Condition, at: string): Errors {
  const { type, status } = condition;
  if (!type) yield required(`${at}.type`, 'is required');
  else yield* because(`${at}.type`, type, qualifiedNameErrors(type));
  if (!status) yield required(`${at}.status`);
  else if (!STATUSES.includes(status)) yield notSupported(`${at}.status`, status, STATUSES);
  yield* validateDetails(condition, at);
}
