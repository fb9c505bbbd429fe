/** Validates conditions of the common type `Condition` (`apimachinery/pkg/apis/meta/v1/validation`). */
import { duplicate, invalid, notSupported, required, tooLong } from '../../field-errors.ts';
import type { Condition } from '../../generated/types.ts';
import { qualifiedNameErrors } from '../../names.ts';
import { because, type Errors } from './checks.ts';

const STATUSES = ['False', 'True', 'Unknown'];
const REASON_BYTES_MAX = 1024;
const MESSAGE_BYTES_MAX = 32 * 1024;
const REASON = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?';
const RE_REASON = new RegExp(`^${REASON}$`);
const WRONG_REASON =
  'a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters ' +
  "or '_,:', and must end with an alphanumeric character or '_' " +
  "(e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', " +
  `regex used for validation is '${REASON}')`;

export function* validateMetaConditions(conditions: readonly Condition[], field: string): Errors {
  const types = new Set<string>();
  for (const [index, condition] of conditions.entries()) {
    const at = `${field}[${index}]`;
    if (types.has(condition.type)) yield duplicate(at, condition.type);
    types.add(condition.type);
    yield* validateMetaCondition(condition, at);
  }
}

function* validateMetaCondition(condition: Condition, at: string): Errors {
  const { type, status, observedGeneration = 0, lastTransitionTime, reason, message } = condition;
  if (!type) yield required(`${at}.type`, 'is required');
  else yield* because(`${at}.type`, type, qualifiedNameErrors(type));
  if (!status) yield required(`${at}.status`);
  else if (!STATUSES.includes(status)) yield notSupported(`${at}.status`, status, STATUSES);
  if (observedGeneration < 0)
    yield invalid(`${at}.observedGeneration`, observedGeneration, 'must be greater than or equal to zero');
  if (!lastTransitionTime) yield required(`${at}.lastTransitionTime`);
  if (!reason) yield required(`${at}.reason`);
  else {
    if (!RE_REASON.test(reason)) yield invalid(`${at}.reason`, reason, WRONG_REASON);
    if (Buffer.byteLength(reason) > REASON_BYTES_MAX) yield tooLong(`${at}.reason`, REASON_BYTES_MAX);
  }
  if (Buffer.byteLength(message ?? '') > MESSAGE_BYTES_MAX) yield tooLong(`${at}.message`, MESSAGE_BYTES_MAX);
}
