import { createHash } from 'node:crypto';
import type { Init, ServerStream } from '@kubelab/rpc';
import type {
  HashKVRequest,
  HashKVResponse,
  HashResponse,
  SnapshotRequest,
  SnapshotResponse,
} from '@kubelab/rpc/etcd';
import { piecesOf, planDatabase } from '../bbolt/writer.ts';
import { hashKv } from '../core/mvcc/hash-kv.ts';
import { exportState } from '../schema/export.ts';
import { hashBuckets } from '../schema/hash-buckets.ts';
import type { Member } from '../shell/member.ts';
import { inSlices, nextTurn } from '../slices.ts';
import { header } from './header.ts';
import { STORAGE_VERSION } from './maintenance.ts';

/** Number of database bytes in one response, as in etcd. */
const BLOB_BYTES = 32 * 1024;
/** Number of responses written per event loop iteration while the client keeps up. */
const BLOBS_PER_TURN = 8;

/**
 * Implements the RPCs of etcd's Maintenance service that read the whole store. They read it in chunks, so
 * that other requests can be served in between.
 */
export function snapshotService(member: Member) {
  const { machine, options } = member;

  /**
   * Streams the state as an etcd database file, followed by the file's SHA-256 hash. The file is never held
   * in memory; only an ordered list of the key versions is. A slow client applies backpressure.
   */
  async function snapshot(
    _request: SnapshotRequest,
    stream: ServerStream<unknown, Init<SnapshotResponse>>,
  ): Promise<void> {
    const { index } = member.position;
    const plan = await inSlices(planDatabase(await inSlices(exportState(machine.state, member.position))));
    options.log.info('sending a snapshot', { index, bytes: plan.bytes, to: stream.peer });
    const digest = createHash('sha256');
    let remainingBytes = plan.bytes;
    let count = 0;
    for (const blob of piecesOf(plan, BLOB_BYTES)) {
      if (stream.isOver) return;
      digest.update(blob);
      remainingBytes -= blob.length;
      const hasRoom = stream.write({ remainingBytes, blob, version: STORAGE_VERSION });
      if (!hasRoom) await stream.drained();
      else if (++count % BLOBS_PER_TURN === 0) await nextTurn();
    }
    stream.write({ remainingBytes: 0, blob: digest.digest(), version: STORAGE_VERSION });
  }

  /**
   * Hashes the whole database, excluding the log position. etcd documents this RPC as being only for testing.
   */
  async function hash(): Promise<Init<HashResponse>> {
    const { revision } = machine.store;
    const buckets = await inSlices(exportState(machine.state, member.position));
    return { header: header(member, revision), hash: await inSlices(hashBuckets(buckets)) };
  }

  async function hashKvAt({ revision }: HashKVRequest): Promise<Init<HashKVResponse>> {
    const current = machine.store.revision;
    const found = await inSlices(hashKv(machine.store, revision));
    return { header: header(member, current), ...found };
  }

  return { snapshot, hash, hashKv: hashKvAt };
}
