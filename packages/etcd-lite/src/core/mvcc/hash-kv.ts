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
 * Computes etcd's `HashKV`: a CRC-32C of the bucket name and all entries up to `revision`, in revision order. Members with the same
 * compacted revision get the same hash, and so does a real etcd. A version that survived the last compaction is hashed only if it would
 * also survive a compaction at `revision`.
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
 * Selects the versions to hash. At or below the compacted revision, only a key's newest version can be selected. That version is skipped if
 * it is a deletion, or if it is no longer current at `hashRevision`. As in etcd, nothing is omitted if no key exists at `hashRevision`.
 */
function* selectVersions(store: MvccStore, hashRevision: number) {
  const { compactRevision } = store;
  /** Versions that survived compaction, but were replaced or deleted by the requested revision. */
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
