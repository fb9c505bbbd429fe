import { EvaluationError } from '../errors.ts';
import { parseTimestamp } from '../time.ts';
import {
  CelMap,
  CelStruct,
  type CelValue,
  Duration,
  isEqual,
  isList,
  Optional,
  sizeOf,
  Timestamp,
} from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';

function valueOf({ value }: Optional): CelValue {
  if (value === undefined) throw new EvaluationError('optional.none() dereference');
  return value;
}

/** Go's zero time. */
const TIME_ZERO = parseTimestamp('0001-01-01T00:00:00Z');

function isZero(value: CelValue): boolean {
  if (value instanceof Duration) return value.nanos === 0n;
  if (value instanceof Timestamp) return value.nanos === TIME_ZERO.nanos;
  return value === null || sizeOf(value) === 0 || [false, 0n, 0].some((zero) => isEqual(value, zero));
}

/**
 * Looks up a map key, a field or a list index. Returns an empty optional instead of throwing if it is
 * missing.
 */
export function findOptional(container: CelValue, key: CelValue): Optional {
  const inner = container instanceof Optional ? container.value : container;
  if (inner === undefined) return Optional.none;
  let found: CelValue | undefined;
  if (inner instanceof CelMap) found = inner.find(key);
  else if (inner instanceof CelStruct && typeof key === 'string') found = inner.find(key);
  else if (isList(inner)) found = inner[Number(key)];
  else throw new EvaluationError('no such overload');
  return found === undefined ? Optional.none : new Optional(found);
}

export const OPTIONALS: readonly Overload[] = [
  declare('optional.of(A) optional(A)', (value: CelValue) => new Optional(value)),
  declare('optional.ofNonZeroValue(A) optional(A)', (value: CelValue) =>
    isZero(value) ? Optional.none : new Optional(value),
  ),
  declare('optional.none() optional(A)', () => Optional.none),
  declareMember('hasValue(optional(A)) bool', ({ value }: Optional) => value !== undefined),
  declareMember('value(optional(A)) A', valueOf),
  declareMember('or(optional(A), optional(A)) optional(A)', (a: Optional, b: Optional) =>
    a.value === undefined ? b : a,
  ),
  declareMember('orValue(optional(A), A) A', (a: Optional, b: CelValue) =>
    a.value === undefined ? b : a.value,
  ),
  declare('_[?_](list(A), int) optional(A)', findOptional),
  declare('_[?_](optional(list(A)), int) optional(A)', findOptional),
  declare('_[?_](map(A, B), A) optional(B)', findOptional),
  declare('_[?_](optional(map(A, B)), A) optional(B)', findOptional),
  declare('_[_](optional(list(A)), int) optional(A)', findOptional),
  declare('_[_](optional(map(A, B)), A) optional(B)', findOptional),
];
