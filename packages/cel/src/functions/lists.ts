import { EvaluationError } from '../errors.ts';
import { type CelValue, compareValues, Duration, isEqual, isList, Uint } from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';

type List = readonly CelValue[];

/** Limit for the length of lists from `lists.range` and `flatten`. */
const ITEMS_MAX = 1_000_000;

const SUMS_OF_NOTHING: Readonly<Record<string, CelValue>> = {
  int: 0n,
  uint: new Uint(0n),
  double: 0,
  duration: new Duration(0n),
};

function sum(list: List, type: string): CelValue {
  const first = list[0];
  if (first === undefined) return SUMS_OF_NOTHING[type] ?? 0n;
  if (first instanceof Duration) return new Duration(total(list.map((item) => (item as Duration).nanos)));
  if (first instanceof Uint) return new Uint(total(list.map((item) => (item as Uint).value)));
  if (typeof first === 'number') return (list as number[]).reduce((a, b) => a + b, 0);
  return total(list as bigint[]);
}

function total(list: readonly bigint[]): bigint {
  const result = list.reduce((a, b) => a + b, 0n);
  if (result >= 1n << 64n || result < -(1n << 63n)) throw new EvaluationError('integer overflow');
  return result;
}

/** Returns the largest item of the list if `sign` is 1, or the smallest if it is -1. */
function extreme(list: List, sign: 1 | -1): CelValue {
  const [first, ...rest] = list;
  if (first === undefined) throw new EvaluationError(`${sign === 1 ? 'max' : 'min'} called on empty list`);
  return rest.reduce((best, item) => (compareValues(item, best) * sign > 0 ? item : best), first);
}

function slice(list: List, start: bigint, end: bigint): List {
  if (start < 0n || end < 0n)
    throw new EvaluationError(`cannot slice(${start}, ${end}), negative indexes not supported`);
  if (start > end)
    throw new EvaluationError(
      `cannot slice(${start}, ${end}), start index must be less than or equal to end index`,
    );
  if (end > BigInt(list.length))
    throw new EvaluationError(`cannot slice(${start}, ${end}), list is length ${list.length}`);
  return list.slice(Number(start), Number(end));
}

function flatten(list: List, depth = 1n): List {
  if (depth < 0n) throw new EvaluationError('level must be non-negative');
  if (depth === 0n) return list;
  return list.flatMap((item) => (isList(item) ? flatten(item, depth - 1n) : [item]));
}

function range(count: bigint): List {
  if (count > BigInt(ITEMS_MAX))
    throw new EvaluationError(`lists.range(${count}) is longer than ${ITEMS_MAX} items`);
  return Array.from({ length: Math.max(0, Number(count)) }, (_, i) => BigInt(i));
}

function distinct(list: List): List {
  return list.filter((item, i) => list.findIndex((other) => isEqual(item, other)) === i);
}

function sortByKeys(list: List, keys: List): List {
  return list
    .map((item, i) => ({ item, key: keys[i] ?? null }))
    .sort((a, b) => compareValues(a.key, b.key))
    .map(({ item }) => item);
}

const isSorted = (list: List): boolean =>
  list.every((item, i) => i === 0 || compareValues(list[i - 1] ?? null, item) <= 0);
const COMPARABLE = ['int', 'uint', 'double', 'bool', 'string', 'bytes', 'timestamp', 'duration'];

export const LISTS: readonly Overload[] = [
  ...COMPARABLE.flatMap((type) => [
    declareMember(`isSorted(list(${type})) bool`, isSorted),
    declareMember(`min(list(${type})) ${type}`, (list: List) => extreme(list, -1)),
    declareMember(`max(list(${type})) ${type}`, (list: List) => extreme(list, 1)),
    declareMember(`sort(list(${type})) list(${type})`, (list: List) => [...list].sort(compareValues)),
    declareMember(`@sortByAssociatedKeys(list(A), list(${type})) list(A)`, sortByKeys),
  ]),
  ...Object.keys(SUMS_OF_NOTHING).map((type) =>
    declareMember(`sum(list(${type})) ${type}`, (list: List) => sum(list, type)),
  ),
  declareMember('indexOf(list(A), A) int', (list: List, item: CelValue) =>
    BigInt(list.findIndex((other) => isEqual(item, other))),
  ),
  declareMember('lastIndexOf(list(A), A) int', (list: List, item: CelValue) =>
    BigInt(list.findLastIndex((other) => isEqual(item, other))),
  ),
  // A value that is not a list counts as a list of one item.
  declareMember('includes(dyn, dyn) bool', (target: CelValue, item: CelValue) =>
    includes(isList(target) ? target : [target], item),
  ),
  declareMember('slice(list(A), int, int) list(A)', slice),
  declareMember('flatten(list(list(A))) list(A)', flatten),
  declareMember('flatten(list(dyn), int) list(dyn)', flatten),
  declareMember('distinct(list(A)) list(A)', distinct),
  declareMember('reverse(list(A)) list(A)', (list: List) => list.toReversed()),
  declare('lists.range(int) list(int)', range),
];

export const includes = (list: List, item: CelValue): boolean => list.some((other) => isEqual(item, other));
const containsAll = (a: List, b: List): boolean => b.every((item) => includes(a, item));

export const SETS: readonly Overload[] = [
  declare('sets.contains(list(A), list(A)) bool', containsAll),
  declare(
    'sets.equivalent(list(A), list(A)) bool',
    (a: List, b: List) => containsAll(a, b) && containsAll(b, a),
  ),
  declare('sets.intersects(list(A), list(A)) bool', (a: List, b: List) =>
    a.some((item) => includes(b, item)),
  ),
];
