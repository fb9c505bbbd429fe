import { counter, gauge, type Metric, type Metrics } from '@kubelab/component-base';
import { StatusCode, statusName } from '@kubelab/rpc';
import { NO_QUOTA_BYTES } from '../../shell/limits.ts';
import type { Member } from '../../shell/member.ts';
import { CLUSTER_VERSION, ETCD_VERSION } from '../../services/maintenance.ts';
import type { HealthCounts } from '../health.ts';
import type { RpcTable } from '../rpc-table.ts';

const VERSION = gauge('etcd_server_version', '1 for the version that this member reports.', [
  'server_version',
]);
const CLUSTER = gauge('etcd_cluster_version', "1 for the cluster's version.", ['cluster_version']);
const ACTIVE_PEERS = gauge('etcd_network_active_peers', 'Whether that member is accepting messages.', [
  'Local',
  'Remote',
]);
const PEER_SENT = counter('etcd_network_peer_sent_bytes_total', 'Bytes of messages to a member.', ['To']);
const PEER_FAILURES = counter(
  'etcd_network_peer_sent_failures_total',
  'Batches of messages to a member that were dropped.',
  ['To'],
);
const CHECK = gauge('etcd_server_healthcheck', 'The last result of each check.', ['type', 'name']);
const CHECKS = counter('etcd_server_healthchecks_total', 'Results of each check.', [
  'type',
  'name',
  'status',
]);
const CLIENT_RECEIVED = counter(
  'etcd_network_client_grpc_received_bytes_total',
  'Bytes of messages from clients.',
);
const CLIENT_SENT = counter('etcd_network_client_grpc_sent_bytes_total', 'Bytes of messages to clients.');
const RPC = ['grpc_service', 'grpc_method', 'grpc_type'] as const;
const STARTED = counter('grpc_server_started_total', 'RPCs started.', RPC);
const RECEIVED = counter('grpc_server_msg_received_total', 'Messages received.', RPC);
const SENT = counter('grpc_server_msg_sent_total', 'Messages sent.', RPC);
const HANDLED = counter('grpc_server_handled_total', 'RPCs completed, by status.', [...RPC, 'grpc_code']);

/**
 * Sets the metrics about the member and its role in the cluster: `etcd_server_*`, `etcd_disk_*` and
 * `etcd_network_*`.
 */
export function collectServer(scrape: Metrics, member: Member): void {
  const set = (metric: Metric<'counter' | 'gauge', never>, value: number) => scrape.set(metric, {}, value);
  const { leadership, counts, options } = member;
  const { reads, proposals, wal, peers } = member.parts;
  const status = member.raft.status();
  const self = member.clusterView.raftId;
  set(
    gauge('etcd_server_has_leader', 'Whether a leader is known: 1 if so, else 0.'),
    Number(leadership.leader !== undefined),
  );
  set(
    gauge('etcd_server_is_leader', 'Whether this member is the leader: 1 if so, else 0.'),
    Number(leadership.isLeader),
  );
  set(
    gauge('etcd_server_is_learner', 'Whether this member is a learner: 1 if so, else 0.'),
    Number(status.isLearner),
  );
  set(counter('etcd_server_leader_changes_seen_total', 'Number of leader changes seen.'), leadership.changes);
  scrape.set(
    gauge('etcd_server_id', "1 for this member's id, in hexadecimal.", ['server_id']),
    { server_id: self },
    1,
  );
  scrape.set(VERSION, { server_version: ETCD_VERSION }, 1);
  scrape.set(CLUSTER, { cluster_version: CLUSTER_VERSION.replace(/\.0$/, '') }, 1);
  set(
    gauge('etcd_server_proposals_committed_total', 'Index up to which entries are committed.'),
    status.commit,
  );
  set(gauge('etcd_server_proposals_applied_total', 'Index up to which entries are applied.'), member.applied);
  set(
    gauge('etcd_server_proposals_pending', 'Proposals that are waiting to be applied.'),
    proposals.pendingCount,
  );
  set(counter('etcd_server_proposals_failed_total', 'Proposals that timed out.'), proposals.failedCount);
  set(
    counter(
      'etcd_server_read_indexes_failed_total',
      'Linearizable reads that failed because no leader responded.',
    ),
    reads.failedCount,
  );
  set(
    counter('etcd_server_slow_read_indexes_total', 'Read index requests that had to be retried.'),
    reads.slowCount,
  );
  set(counter('etcd_server_slow_apply_total', 'Requests that took too long to apply.'), counts.slowApplies);
  set(
    counter(
      'etcd_server_heartbeat_send_failures_total',
      'Heartbeats of this leader that were late: the process or its disk is overloaded.',
    ),
    member.parts.node.lateHeartbeats,
  );
  set(
    gauge(
      'etcd_server_quota_backend_bytes',
      'Size of keys and values in bytes above which writes are rejected.',
    ),
    options.quotaBytes === NO_QUOTA_BYTES ? 0 : options.quotaBytes,
  );
  set(gauge('etcd_disk_wal_write_bytes_total', 'Bytes written to the log.'), wal.writtenBytes);
  for (const id of member.clusterView.others().keys())
    scrape.set(ACTIVE_PEERS, { Local: self, Remote: id }, Number(peers.activeSinceMs(id) !== undefined));
  for (const [To, { sentBytes, sendFailures }] of peers.traffic?.() ?? []) {
    scrape.set(PEER_SENT, { To }, sentBytes);
    scrape.set(PEER_FAILURES, { To }, sendFailures);
  }
}

export function collectHealth(scrape: Metrics, health: HealthCounts): void {
  scrape.set(counter('etcd_server_health_success', 'Successful health checks.'), {}, health.successes);
  scrape.set(counter('etcd_server_health_failures', 'Failed health checks.'), {}, health.failures);
  for (const [key, { isHealthy, successes, failures }] of health.checks) {
    const [type = '', name = ''] = key.split(' ');
    scrape.set(CHECK, { type, name }, Number(isHealthy));
    scrape.set(CHECKS, { type, name, status: 'success' }, successes);
    scrape.set(CHECKS, { type, name, status: 'error' }, failures);
  }
}

/**
 * Sets go-grpc-prometheus' `grpc_server_*` metrics and the two `etcd_network_client_grpc_*` byte counters.
 */
export function collectCalls(scrape: Metrics, rpcs: RpcTable): void {
  for (const counts of rpcs.counts.values()) {
    const { labels } = counts;
    scrape.add(CLIENT_RECEIVED, {}, counts.receivedBytes);
    scrape.add(CLIENT_SENT, {}, counts.sentBytes);
    scrape.set(STARTED, labels, counts.started);
    scrape.set(RECEIVED, labels, counts.received);
    scrape.set(SENT, labels, counts.sent);
    // As in etcd, every code has a series from the start. The standard dashboard subtracts and divides them.
    for (let code = 0; code < Math.max(counts.handled.length, StatusCode.UNAUTHENTICATED + 1); code++)
      scrape.add(HANDLED, { ...labels, grpc_code: goName(code) }, counts.handled[code] ?? 0);
  }
}

/** Returns Go's name for a gRPC code, such as `InvalidArgument` for INVALID_ARGUMENT. */
function goName(code: number): string {
  if (code === StatusCode.OK) return 'OK';
  if (code === StatusCode.CANCELLED) return 'Canceled';
  if (code > StatusCode.UNAUTHENTICATED) return 'Unknown';
  const words = statusName(code).split('_');
  return words.map((word) => word.charAt(0) + word.slice(1).toLowerCase()).join('');
}
