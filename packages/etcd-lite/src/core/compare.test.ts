import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CompareResult, CompareTarget } from '@kubelab/rpc/etcd';
import { holds } from './compare.ts';
import { MvccStore } from './mvcc/mvcc-store.ts';

test("a transaction's guard on a key's revision holds only if the comparison is strictly true", () => {
  const store = new MvccStore();
  const txn = store.begin();
  txn.put('a', Buffer.from('x'), 0);
  txn.commit();

  const unused = { version: 0, createRevision: 0, value: Buffer.alloc(0), lease: 0 };
  const guard = { ...unused, target: CompareTarget.MOD, key: Buffer.from('a'), rangeEnd: Buffer.alloc(0) };
  const against = (result: number) =>
    [-1, 0, 1].map((offset) => holds(store, { ...guard, result, modRevision: store.revision + offset }));
  assert.deepEqual(against(CompareResult.GREATER), [true, false, false]);
  assert.deepEqual(against(CompareResult.EQUAL), [false, true, false]);
  assert.deepEqual(against(CompareResult.NOT_EQUAL), [true, false, true]);
  assert.deepEqual(against(CompareResult.LESS), [false, false, true]);
});
