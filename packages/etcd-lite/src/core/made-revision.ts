import { CompareTarget, type TxnRequest } from '@kubelab/rpc/etcd';
import { holds } from './compare.ts';
import { isTombstone, type KeyVersion } from './mvcc/key-version.ts';
import { keyText } from './mvcc/keys.ts';
import type { MvccStore } from './mvcc/mvcc-store.ts';
import type { RangeSource } from './mvcc/range.ts';

/**
 * Returns a function that finds the revision that a transaction in the Raft log created. This saves the store
 * from recording the mapping on every write. Only revisions from `since` onward are found.
 *
 * The function supports only Kubernetes-style transactions, whose first comparison checks the revision of the
 * key being written. If several log entries map to the same revision, the first entry created it and the
 * others failed.
 */
export function revisionFinder(store: MvccStore, since: number): (txn: TxnRequest) => number | undefined {
  const { log, start } = store.changesSince(Math.max(since, store.compactRevision + 1));
  const byReplaced = Map.groupBy(log.slice(start), ({ history, previous }) => {
    return `${previous === undefined || isTombstone(previous) ? 0 : previous.modRevision} ${history.text}`;
  });
  return ({ compare, success: [first] }) => {
    const [guard] = compare;
    if (guard?.target !== CompareTarget.MOD || first === undefined) return undefined;
    const isWritten = (version: KeyVersion) =>
      first.requestPut === null
        ? first.requestDeleteRange !== null && isTombstone(version)
        : !isTombstone(version) && Buffer.compare(first.requestPut.value, version.value) === 0;
    const revision = byReplaced
      .get(`${guard.modRevision} ${keyText(guard.key)}`)
      ?.find(isWritten)?.modRevision;
    if (revision === undefined) return undefined;
    const before: RangeSource = {
      revision: revision - 1,
      range: (range) => store.range(range, revision - 1),
    };
    return compare.every((each) => holds(before, each)) ? revision : undefined;
  };
}
