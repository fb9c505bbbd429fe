import { counter, gauge, type Metric, type Metrics } from '@kubelab/component-base';
import type { Member } from '../../shell/member.ts';
import type { RpcTable } from '../rpc-table.ts';

/** Sets the `etcd_mvcc_*` and `etcd_debugging_*` metrics for keys, watches, leases and users. */
export function collectStore(scrape: Metrics, member: Member, rpcs: RpcTable): void {
  const set = (metric: Metric<'counter' | 'gauge', never>, value: number) => scrape.set(metric, {}, value);
  const { machine, counts, leases, watches } = member;
  const watchCalls = rpcs.counts.get('/etcdserverpb.Watch/Watch');
  const rangeCalls = rpcs.counts.get('/etcdserverpb.KV/Range');
  set(
    gauge('etcd_mvcc_db_total_size_in_bytes', 'Bytes of the log and the checkpoints on disk.'),
    member.diskBytes,
  );
  set(
    gauge('etcd_mvcc_db_total_size_in_use_in_bytes', 'Bytes of all keys and values that are kept.'),
    machine.store.bytes,
  );
  set(counter('etcd_mvcc_put_total', 'Puts applied.'), counts.puts);
  set(counter('etcd_mvcc_delete_total', 'Deletions applied.'), counts.deletes);
  set(counter('etcd_mvcc_txn_total', 'Transactions applied.'), counts.txns);
  set(counter('etcd_mvcc_range_total', 'Ranges read.'), counts.ranges + (rangeCalls?.handled[0] ?? 0));
  set(
    gauge('etcd_debugging_mvcc_keys_total', 'Keys that exist now or in the retained history.'),
    machine.store.keyCount,
  );
  set(gauge('etcd_debugging_mvcc_current_revision', "The store's revision."), machine.store.revision);
  set(
    gauge('etcd_debugging_mvcc_compact_revision', 'The oldest revision kept.'),
    Math.max(0, machine.store.compactRevision),
  );
  set(gauge('etcd_debugging_mvcc_total_put_size_in_bytes', 'Bytes of keys and values put.'), counts.putBytes);
  set(gauge('etcd_debugging_mvcc_watcher_total', 'Watches.'), watches.size);
  set(gauge('etcd_debugging_mvcc_slow_watcher_total', 'Watches that are behind.'), watches.slowCount);
  set(gauge('etcd_debugging_mvcc_watch_stream_total', 'Streams of watches.'), watchCalls?.running ?? 0);
  set(counter('etcd_debugging_mvcc_events_total', 'Events sent to watches.'), watches.eventCount);
  set(counter('etcd_debugging_lease_granted_total', 'Leases granted.'), counts.leasesGranted);
  set(counter('etcd_debugging_lease_revoked_total', 'Leases revoked.'), counts.leasesRevoked);
  set(counter('etcd_debugging_lease_renewed_total', 'Leases renewed by this leader.'), leases.renewedCount);
  set(
    counter('etcd_debugging_server_lease_expired_total', 'Leases that this leader found expired.'),
    leases.expiredCount,
  );
  set(gauge('etcd_debugging_auth_revision', 'The revision of users and roles.'), machine.state.auth.revision);
}
