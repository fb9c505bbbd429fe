import type { Int64 } from '@kubelab/rpc';
import { type Compare, CompareResult, CompareTarget, type KeyValue } from '@kubelab/rpc/etcd';
import { keyRange } from './mvcc/keys.ts';
import type { RangeSource } from './mvcc/range.ts';

/** Reports whether the comparison is true for the key, or for every key in its range. */
export function holds(source: RangeSource, compare: Compare): boolean {
  const { kvs } = source.range(keyRange(compare.key, compare.rangeEnd), 0, 0);
  if (kvs.length === 0) {
    // For a missing key, the version and revisions compare as zero, and value comparisons always fail.
    if (compare.target === CompareTarget.VALUE) return false;
    return resultHolds(compare.result, orderOf(compare, ABSENT));
  }
  return kvs.every((kv) => resultHolds(compare.result, orderOf(compare, kv)));
}

type Compared = Pick<KeyValue, 'version' | 'createRevision' | 'modRevision' | 'value' | 'lease'>;
const ABSENT: Compared = { version: 0, createRevision: 0, modRevision: 0, value: Buffer.alloc(0), lease: 0 };

/**
 * Compares the key's target field with the operand in `compare`. Returns a negative number if the field is
 * smaller.
 */
function orderOf(compare: Compare, kv: Compared): number {
  switch (compare.target) {
    case CompareTarget.VERSION:
      return signOf(kv.version, compare.version);
    case CompareTarget.CREATE:
      return signOf(kv.createRevision, compare.createRevision);
    case CompareTarget.MOD:
      return signOf(kv.modRevision, compare.modRevision);
    case CompareTarget.VALUE:
      return Buffer.compare(kv.value, compare.value);
    case CompareTarget.LEASE:
      return signOf(kv.lease, compare.lease);
    default:
      return 0;
  }
}

/** Compares without subtracting, because one operand may be a bigint from a client and the other a number. */
function signOf(a: Int64, b: Int64): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function resultHolds(result: number, order: number): boolean {
  switch (result) {
    case CompareResult.EQUAL:
      return order === 0;
    case CompareResult.NOT_EQUAL:
      return order !== 0;
    case CompareResult.GREATER:
      return order > 0;
    case CompareResult.LESS:
      return order < 0;
    default:
      return true;
  }
}
