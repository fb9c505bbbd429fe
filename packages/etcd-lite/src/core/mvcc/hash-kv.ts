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
 * etcd's `HashKV`: CRC-32C over the name of the bucket and all its entries up to the revision, in the order of
 * revisions. Members with the same compacted revision have the same hash, and so has a real etcd: of the versions
 * that compaction has left, only those count that a compaction at the requested revision would leave too. Yields now
 * and then. Throws if the revision is compacted or in the future.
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
 * Selects the versions that count. Of the versions up to the compacted revision these are the ones that compaction
 * leaves: the newest of each key, unless it is a deletion, and only if it is still the newest at the revision of the
 * hash. If no key is alive at that revision, etcd's rule leaves out nothing.
 */
function* selectVersions(store: MvccStore, hashRevision: number) {
  const { compactRevision } = store;
  /** Versions that compaction has left, but that were replaced or deleted up to the revision of the hash. */
  const replaced: KeyVersion[] = [];
  let isAnyAlive = false;
  /** The versions that count as long as any key is alive. */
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
