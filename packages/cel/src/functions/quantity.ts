import { isQuantity, parseQuantity } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base/errors';
import { EvaluationError } from '../errors.ts';
import { INT_MAX, INT_MIN, opaque } from '../types.ts';
import { compareValues, Opaque } from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';

const NANOS = 1_000_000_000n;

class Quantity extends Opaque {
  override readonly type = opaque('kubernetes.Quantity');
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    super();
    this.nanos = nanos;
  }
  override equals(other: Quantity): boolean {
    return this.nanos === other.nanos;
  }
}

function parse(text: string): Quantity {
  try {
    return new Quantity(parseQuantity(text).nanos);
  } catch (err) {
    throw new EvaluationError(errorMessage(err));
  }
}

const isInteger = ({ nanos }: Quantity): boolean =>
  nanos % NANOS === 0n && nanos / NANOS <= INT_MAX && nanos / NANOS >= INT_MIN;

function asInteger(quantity: Quantity): bigint {
  if (!isInteger(quantity)) throw new EvaluationError('cannot convert value to integer');
  return quantity.nanos / NANOS;
}

const compare = (a: Quantity, b: Quantity): bigint => BigInt(compareValues(a.nanos, b.nanos));

const Q = 'kubernetes.Quantity';

export const QUANTITY: readonly Overload[] = [
  declare(`quantity(string) ${Q}`, parse),
  declare('isQuantity(string) bool', (text: string) => isQuantity(text)),
  declareMember(`sign(${Q}) int`, (a: Quantity) => compare(a, new Quantity(0n))),
  declareMember(`isGreaterThan(${Q}, ${Q}) bool`, (a: Quantity, b: Quantity) => a.nanos > b.nanos),
  declareMember(`isLessThan(${Q}, ${Q}) bool`, (a: Quantity, b: Quantity) => a.nanos < b.nanos),
  declareMember(`compareTo(${Q}, ${Q}) int`, compare),
  declareMember(`asApproximateFloat(${Q}) double`, ({ nanos }: Quantity) => Number(nanos) / 1e9),
  declareMember(`asInteger(${Q}) int`, asInteger),
  declareMember(`isInteger(${Q}) bool`, isInteger),
  declareMember(`add(${Q}, ${Q}) ${Q}`, (a: Quantity, b: Quantity) => new Quantity(a.nanos + b.nanos)),
  declareMember(`add(${Q}, int) ${Q}`, (a: Quantity, b: bigint) => new Quantity(a.nanos + b * NANOS)),
  declareMember(`sub(${Q}, ${Q}) ${Q}`, (a: Quantity, b: Quantity) => new Quantity(a.nanos - b.nanos)),
  declareMember(`sub(${Q}, int) ${Q}`, (a: Quantity, b: bigint) => new Quantity(a.nanos - b * NANOS)),
];
