import type { BucketSource } from '../bbolt/writer.ts';
import { RunningHash } from '../core/mvcc/running-hash.ts';
import { BUCKETS, META_KEYS } from './buckets.ts';

/** Keys whose values may differ between members. */
const IGNORED: readonly string[] = [META_KEYS.consistentIndex, META_KEYS.term, META_KEYS.storageVersion];

/**
 * Computes etcd's `Hash`: a CRC-32C of all bucket names and entries, in order, excluding the keys that record
 * the log position. Yields periodically.
 */
export function* hashBuckets(buckets: readonly BucketSource[]): Generator<undefined, number> {
  const hash = new RunningHash();
  for (const bucket of buckets.toSorted((a, b) => Buffer.compare(a.name, b.name))) {
    const { name, count } = bucket;
    hash.add(name.length, (target, offset) => target.set(name, offset));
    const isMeta = Buffer.from(name).toString() === BUCKETS.meta;
    for (let at = 0; at < count; at++) {
      if (isMeta && IGNORED.includes(Buffer.from(bucket.key(at)).toString())) continue;
      const size = bucket.keySize(at) + bucket.valueSize(at);
      if (hash.add(size, (target, offset) => bucket.write(at, target, offset))) yield;
    }
  }
  return hash.end();
}
