import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Init, loadProto } from '@kubelab/rpc';
import { bytesOf, type RequestOp, type TxnRequest } from '@kubelab/rpc/etcd';
import { checkTxn } from './check-request.ts';

const codec = loadProto('etcd').message<TxnRequest>('etcdserverpb.TxnRequest');
const put: Init<RequestOp> = { requestPut: { key: bytesOf('k') } };
const del: Init<RequestOp> = { requestDeleteRange: { key: bytesOf('a'), rangeEnd: bytesOf('z') } };
const nested = (...success: Init<RequestOp>[]): Init<RequestOp> => ({ requestTxn: { success } });
const either = (one: Init<RequestOp>, other: Init<RequestOp>): Init<RequestOp> => ({
  requestTxn: { success: [one], failure: [other] },
});

/** Each of these transactions would create two versions of a key in one revision. */
const REFUSED: readonly [string, Init<RequestOp>[]][] = [
  ['puts a key twice', [put, put]],
  ['puts and deletes a key', [put, del]],
  ['puts a key, and puts it again in a nested transaction', [nested(put), put]],
  ['puts a key, and deletes it in a nested transaction', [put, nested(del)]],
  ['deletes a key in one nested transaction and puts it in the next', [nested(del), nested(put)]],
  ['puts a key in one nested transaction and deletes it in the next', [nested(put), nested(del)]],
  ['has such a conflict at a deeper level', [nested(nested(put)), nested(either(put, del))]],
];
const TAKEN: readonly [string, Init<RequestOp>[]][] = [
  ['puts a key in one branch and deletes it in the other', [either(put, del)]],
  ['deletes a key twice', [del, nested(del)]],
];

describe('MVCC-1 duplicate keys in a transaction', () => {
  const check = (success: Init<RequestOp>[]) => checkTxn(codec.decode(codec.encode({ success })));
  for (const [what, ops] of REFUSED)
    test(`a transaction that ${what} is rejected`, () =>
      assert.throws(() => check(ops), /duplicate key given/));
  for (const [what, ops] of TAKEN) test(`a transaction that ${what} is accepted`, () => check(ops));
});
