import { assert } from '@kubelab/component-base';
import type { Int64 } from '@kubelab/rpc';
import { AuthStore } from '../core/auth/auth-store.ts';
import { Lessor } from '../core/lessor.ts';
import { ReplicatedMembers } from '../core/members/replicated-members.ts';
import type { KeyVersion } from '../core/mvcc/key-version.ts';
import { MvccStore } from '../core/mvcc/mvcc-store.ts';
import { Slab } from '../core/mvcc/slabs.ts';
import { readKeyValue } from '../core/mvcc/wire-key-value.ts';
import type { State } from '../core/state-machine.ts';
import type { CheckpointHeader, CheckpointRecord, WireSnapshotMetadata } from '../wire.ts';
import type { StateRecord } from './checkpoint-file.ts';

/** The number of key histories in one batch. The member serves requests between batches. */
const SLICE_KEYS = 128;
/**
 * Size of one record: large enough that a restart reads few records, small enough that writing one takes less
 * than a millisecond.
 */
const RECORD_BYTES = 256 * 1024;

/**
 * Generates the records of a checkpoint of the current state. The state may keep changing while they are
 * consumed.
 * Invariants
 *   CKPT-1  a checkpoint is the exact state at its index: later versions are omitted, and earlier ones are
 *           kept until the checkpoint has been written
 */
export function stateRecords(
  state: State,
  metadata: WireSnapshotMetadata,
  clusterId: Int64,
): IterableIterator<StateRecord> {
  const { revision, compactRevision } = state.store;
  // Copy everything except the key versions right away, because that data is small.
  const header: CheckpointHeader = {
    metadata,
    clusterId,
    revision,
    compactRevision,
    alarms: [...state.alarms.values()],
    members: state.members.all(),
    removedMembers: state.members.removed,
    auth: state.auth.stored(),
  };
  const leases = [...state.lessor.all()].map(({ id, ttl, remainingTtl }) => ({
    ID: id,
    TTL: ttl,
    remainingTtl,
  }));
  const walk = state.store.walk(SLICE_KEYS);
  // Start the iteration immediately, so that compaction retains the key versions that this checkpoint has yet
  // to write.
  const first = walk.next();
  return records();

  function* records(): Generator<StateRecord> {
    let versionCount = 0;
    try {
      yield { header, leases };
      for (let slice = first; slice.done !== true; slice = walk.next()) {
        const versions = slice.value
          .flatMap((history) => history.keptAt(compactRevision))
          .filter(({ modRevision }) => modRevision <= revision);
        for (const part of partsOf(versions)) {
          versionCount += part.length;
          yield { versions: part };
        }
      }
    } finally {
      walk.return(undefined);
    }
    yield { end: { versionCount } };
  }
}

function* partsOf(versions: readonly KeyVersion[]): Generator<KeyVersion[]> {
  let part: KeyVersion[] = [];
  let bytes = 0;
  for (const version of versions) {
    part.push(version);
    bytes += version.wireLength;
    if (bytes < RECORD_BYTES) continue;
    yield part;
    part = [];
    bytes = 0;
  }
  if (part.length > 0) yield part;
}

/** Reads the state and the metadata from a checkpoint. */
export async function readState(
  records: AsyncIterable<{ readonly record: CheckpointRecord; readonly memory: Buffer }>,
): Promise<{ header: CheckpointHeader; state: State }> {
  let header: CheckpointHeader | undefined;
  const lessor = new Lessor();
  const restoring = MvccStore.restoring();
  const leased: KeyVersion[] = [];
  let versionCount = 0;
  for await (const { record, memory } of records) {
    header ??= record.header ?? undefined;
    for (const { ID, TTL, remainingTtl } of record.leases) lessor.grant(ID, TTL, remainingTtl);
    // Use the record's buffer directly as a slab of the store, to avoid copying it.
    const slab = new Slab(memory);
    for (const { kv, sub } of record.versions) {
      const version = restoring.adopt(readKeyValue(kv), sub, slab);
      if (version.lease !== 0) leased.push(version);
    }
    versionCount += record.versions.length;
    if (record.end !== null)
      assert(record.end.versionCount === versionCount, 'CKPT-1', 'versions are missing');
  }
  assert(header !== undefined, 'CKPT-1', 'a checkpoint without header');
  const store = restoring.finish(header.revision, header.compactRevision);
  // LEASE-1: a key is attached to a lease only if its newest version refers to that lease.
  for (const version of leased)
    if (version.history.latest === version) lessor.attach(version.history.text, version.lease);
  return {
    header,
    state: {
      store,
      lessor,
      auth: header.auth === null ? new AuthStore() : AuthStore.restore(header.auth),
      alarms: new Map(header.alarms.map((alarm) => [`${alarm.memberID}/${alarm.alarm}`, alarm])),
      members: new ReplicatedMembers(header.members, header.removedMembers),
    },
  };
}
