/** Validates lists of conditions of the common type (`metav1.Condition`). */
import { invalid, required, unique, withPaths } from '../../field-errors.ts';
import type { Condition } from '../../generated/types.ts';
import { atLeastZero, atMostBytes, type Errors, oneOf, qualifiedName, requiredAs } from './checks.ts';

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
    yield* unique(at, condition.type, types);
    yield* requiredAs(qualifiedName, `${at}.type`, condition.type);
    yield* oneOf(`${at}.status`, condition.status, STATUSES);
    yield* validateDetails(condition, at);
  }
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
