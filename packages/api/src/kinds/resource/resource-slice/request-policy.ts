/** Validates a request policy, which lists the amounts of a shared device's capacity that claims can get. */
import { forbidden, invalid, required } from '../../../field-errors.ts';
import type {
  CapacityRequestPolicy,
  CapacityRequestPolicyRange,
  Quantity,
} from '../../../generated/types.ts';
import type { ValidationOptions } from '../../../kind-rules.ts';
import { addQuantities, compareQuantities, formatQuantity, parseQuantity } from '../../../quantity.ts';
import type { Errors } from '../../shared/checks.ts';
import * as check from '../checks.ts';

const VALID_VALUES_MAX = 10;
const ONE = 1_000_000_000n;
const MILLI = 1_000_000n;
const INT64_MAX = 2n ** 63n - 1n;

const nanosOf = (amount: Quantity): bigint => parseQuantity(amount).nanos;
const roundedUp = (amount: Quantity): bigint => ((nanosOf(amount) + ONE - 1n) / ONE) * ONE;

export function* validatePolicy(
  policy: CapacityRequestPolicy,
  path: string,
  total: Quantity,
  options: ValidationOptions,
): Errors {
  const { validValues = [], validRange, default: standard } = policy;
  const isWhole = options.wholeCapacities === true;
  if (validValues.length > 0 && validRange !== undefined) {
    const why =
      'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time';
    yield forbidden(path, why);
  } else if (validValues.length > 0) {
    if (standard === undefined) yield required(`${path}.default`, 'required when validValues is defined');
    else yield* validateValues(validValues, `${path}.validValues`, { total, standard, isWhole });
  } else if (validRange !== undefined) {
    if (standard === undefined) yield required(`${path}.default`, 'required when validRange is defined');
    else yield* validateRange(validRange, `${path}.validRange`, { total, standard, isWhole });
  }
}

interface Amounts {
  /** The whole capacity of the device. */
  readonly total: Quantity;
  /** The default for a request that specifies no amount. */
  readonly standard: Quantity;
  /** Whether amounts are rounded up to integers. */
  readonly isWhole: boolean;
}

function* validateValues(
  values: readonly Quantity[],
  path: string,
  { total, standard, isWhole }: Amounts,
): Errors {
  for (const [index, value] of values.entries()) {
    const previous = values[index - 1];
    if (previous !== undefined && compareQuantities(previous, value) > 0)
      yield invalid(`${path}[${index}]`, value, 'values must be sorted in ascending order');
  }
  yield* check.set(values, path, VALID_VALUES_MAX, {
    *check(value, at) {
      if (compareQuantities(value, total) > 0)
        yield invalid(at, value, `option is larger than capacity value: ${total}`);
    },
    key: (value) =>
      isWhole
        ? String(roundedUp(value) / ONE)
        : formatQuantity({ nanos: nanosOf(value), format: 'DecimalSI' }),
  });
  if (!values.some((value) => compareQuantities(value, standard) === 0))
    yield invalid(path, standard, 'default value is not valid according to the requestPolicy');
}

function* validateRange(
  range: CapacityRequestPolicyRange,
  path: string,
  { total, standard, isWhole }: Amounts,
): Errors {
  const { min, max, step } = range;
  const isMore = (a: Quantity, b: Quantity) => compareQuantities(a, b) > 0;
  if (min === undefined) {
    yield required(`${path}.min`, 'required when validRange is defined');
    return;
  }
  if (isMore(min, total)) yield invalid(`${path}.min`, min, `min is larger than capacity value: ${total}`);
  if (isMore(min, standard)) yield invalid(`${path}.default`, standard, `default is less than min: ${min}`);
  if (max !== undefined) {
    if (isMore(min, max)) yield invalid(`${path}.max`, min, `min is larger than max: ${max}`);
    if (isMore(max, total)) yield invalid(`${path}.max`, max, `max is larger than capacity value: ${total}`);
    if (isMore(standard, max)) yield invalid(`${path}.default`, standard, `default is more than max: ${max}`);
  }

  const amounts = Object.entries({ default: standard, min, max, step }).flatMap(([name, value]) =>
    value === undefined ? [] : [{ at: `${path}.${name}`, value, nanos: nanosOf(value) }],
  );
  const isFractional = !isWhole && amounts.some(({ nanos }) => nanos % ONE !== 0n);
  if (isFractional) {
    const inexact = amounts.filter(({ nanos }) => nanos % MILLI !== 0n || nanos / MILLI > INT64_MAX);
    for (const { at, value } of inexact)
      yield invalid(at, value, 'value cannot be represented as a milli value');
    if (inexact.length > 0) return;
  }

  if (step === undefined) return;
  if (nanosOf(step) <= 0n) {
    yield invalid(`${path}.step`, step, 'must be greater than zero');
    return;
  }
  const first = addQuantities(min, step);
  if (isMore(first, total))
    yield invalid(`${path}.step`, step, `one step ${first} is larger than capacity value: ${total}`);
  if (!isFractional)
    for (const { at, value, nanos } of amounts) {
      yield* check.amount(value, at);
      if (nanos > INT64_MAX * ONE) yield invalid(at, value, `must not be larger than ${INT64_MAX}`);
    }
  const nanos = isWhole ? roundedUp : nanosOf;
  for (const value of max === undefined ? [standard] : [standard, max])
    if ((nanos(value) - nanos(min)) % nanos(step) !== 0n)
      yield invalid(`${path}.step`, value, `value is not a multiple of a given step (${step}) from (${min})`);
}
