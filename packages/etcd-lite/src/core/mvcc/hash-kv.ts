import { crc32c } from '../../wal/crc32c.ts';
import { EtcdError } from '../errors.ts';
import { entryKeySize, entryValueSize, writeEntry } from './backend-entry.ts';
import { sortByRevision, versionsByRevision } from './by-revision.ts';
import { isTombstone, type KeyVersion } from './key-version.ts';
import type { MvccStore } from './mvcc-store.ts';
import { RunningHash } from './running-hash.ts';

export interface KeyValueHash {
  readonly hash: number;
  readonly compactRevision: number;
  readonly hashRevision: number;
}

const BUCKET = Buffer.from('key');

/**
 * Computes etcd's `HashKV`: a CRC-32C of the bucket name and all entries up to `revision`, in revision order.
 * Members that were compacted at the same revision get the same hash, which also matches upstream etcd's. A
 * key version that is left over from before the last compaction is only hashed if a compaction at `revision`
 * would keep it too.
 *
 * Yields periodically. Throws if `revision` is compacted or in the future.
 */
export function* hashKv(store: MvccStore, revision: number): Generator<undefined, KeyValueHash> {
  const { compactRevision } = store;
  if (revision > store.revision) throw new EtcdError('futureRevision');
  if (revision > 0 && revision < compactRevision) throw new EtcdError('compacted');
  const hashRevision = revision <= 0 ? store.revision : revision;
  const { counted, replaced, isAnyAlive } = yield* selectVersions(store, hashRevision);
  const versions =
    isAnyAlive || replaced.length === 0 ? counted : yield* sortByRevision(counted.concat(replaced));
  const hash = new RunningHash(crc32c(BUCKET));
  for (const version of versions) {
    const size = entryKeySize(version) + entryValueSize(version);
    if (hash.add(size, (target, offset) => writeEntry(version, target, offset))) yield;
  }
  return { hash: hash.end(), compactRevision, hashRevision };
}

/**
 * Selects the versions to hash. Of a key's versions at or below the compacted revision, only the newest is
 * considered, and it is skipped if it is a deletion. If it is no longer current at `hashRevision`, it is
 * returned in `replaced` instead of `counted`. As in etcd, `replaced` is hashed only if no key exists at
 * `hashRevision`.
 */
function* selectVersions(store: MvccStore, hashRevision: number) {
  const { compactRevision } = store;
  /** Versions that survived compaction, but were overwritten or deleted at or before `hashRevision`. */
  const replaced: KeyVersion[] = [];
  let isAnyAlive = false;
  /** The versions to hash, provided that at least one key exists. */
  const counted = yield* versionsByRevision(store, (history) => {
    const known = history.keptAt(compactRevision).filter(({ modRevision }) => modRevision <= hashRevision);
    const later = known.filter(({ modRevision }) => modRevision > compactRevision);
    const newest = known.at(-1);
    isAnyAlive ||= newest !== undefined && !isTombstone(newest);
    const left = known[known.length - later.length - 1];
    if (left === undefined || isTombstone(left)) return later;
    if (left === newest) return [left, ...later];
    replaced.push(left);
    return later;
  });
  return { counted, replaced, isAnyAlive };
}
