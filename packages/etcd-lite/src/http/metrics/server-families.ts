import { StatusCode, statusName } from '@kubelab/rpc';
import { NO_QUOTA_BYTES } from '../../shell/limits.ts';
import type { Member } from '../../shell/member.ts';
import { CLUSTER_VERSION, ETCD_VERSION } from '../../services/maintenance.ts';
import type { PeerTransport } from '../../transport/peers.ts';
import type { HealthCounts } from '../health.ts';
import type { RpcTable } from '../rpc-table.ts';
import { counter, type Family, gauge, histogram, labelled } from './family.ts';

/** Returns the metrics about the member and its role in the cluster: `etcd_server_*`, `etcd_disk_*` and `etcd_network_*`. */
export function serverFamilies(member: Member, rpcs: RpcTable, health: HealthCounts): Family[] {
  const { leadership, counts, options } = member;
  const { reads, proposals, wal, peers } = member.parts;
  const status = (): ReturnType<typeof member.raft.status> => member.raft.status();
  const self = member.clusterView.raftId;
  return [
    gauge('etcd_server_has_leader', 'Whether a leader is known: 1 if so, else 0.', () =>
      Number(leadership.leader !== undefined),
    ),
    gauge('etcd_server_is_leader', 'Whether this member is the leader: 1 if so, else 0.', () =>
      Number(leadership.isLeader),
    ),
    gauge('etcd_server_is_learner', 'Whether this member is a learner: 1 if so, else 0.', () =>
      Number(status().isLearner),
    ),
    counter(
      'etcd_server_leader_changes_seen_total',
      'Number of leader changes seen.',
      () => leadership.changes,
    ),
    labelled('gauge', 'etcd_server_id', "1 for this member's id, in hexadecimal.", () => [
      { value: 1, labels: { server_id: self } },
    ]),
    labelled('gauge', 'etcd_server_version', '1 for the version that this member reports.', () => [
      { value: 1, labels: { server_version: ETCD_VERSION } },
    ]),
    labelled('gauge', 'etcd_cluster_version', "1 for the cluster's version.", () => [
      { value: 1, labels: { cluster_version: CLUSTER_VERSION.replace(/\.0$/, '') } },
    ]),
    gauge(
      'etcd_server_proposals_committed_total',
      'Index up to which entries are committed.',
      () => status().commit,
    ),
    gauge(
      'etcd_server_proposals_applied_total',
      'Index up to which entries are applied.',
      () => member.applied,
    ),
    gauge(
      'etcd_server_proposals_pending',
      'Proposals that are waiting to be applied.',
      () => proposals.pendingCount,
    ),
    counter('etcd_server_proposals_failed_total', 'Proposals that timed out.', () => proposals.failedCount),
    counter(
      'etcd_server_read_indexes_failed_total',
      'Linearizable reads that failed because no leader responded.',
      () => reads.failedCount,
    ),
    counter(
      'etcd_server_slow_read_indexes_total',
      'Read index requests that had to be retried.',
      () => reads.slowCount,
    ),
    counter(
      'etcd_server_slow_apply_total',
      'Requests that took too long to apply.',
      () => counts.slowApplies,
    ),
    counter(
      'etcd_server_heartbeat_send_failures_total',
      'Heartbeats of this leader that were late: the process or its disk is overloaded.',
      () => member.parts.node.lateHeartbeats,
    ),
    gauge(
      'etcd_server_quota_backend_bytes',
      'Size of keys and values in bytes above which writes are rejected.',
      () => (options.quotaBytes === NO_QUOTA_BYTES ? 0 : options.quotaBytes),
    ),
    ...healthFamilies(health),
    histogram(
      'etcd_disk_wal_fsync_duration_seconds',
      'Time to write a log record and sync it to disk.',
      () => [[{}, counts.walSync]],
    ),
    gauge('etcd_disk_wal_write_bytes_total', 'Bytes written to the log.', () => wal.writtenBytes),
    labelled('gauge', 'etcd_network_active_peers', 'Whether that member is accepting messages.', () =>
      [...member.clusterView.others().keys()].map((id) => ({
        value: Number(peers.activeSinceMs(id) !== undefined),
        labels: { Local: self, Remote: id },
      })),
    ),
    ...peerFamilies(member.parts.peers),
    ...callFamilies(rpcs),
  ];
}

/** Returns the `etcd_network_peer_*` metrics, which measure peer traffic. */
function peerFamilies(peers: PeerTransport): Family[] {
  const traffic = () => [...(peers.traffic?.() ?? [])];
  const each = (value: 'sentBytes' | 'sendFailures') => () =>
    traffic().map(([To, counts]) => ({ value: counts[value], labels: { To } }));
  return [
    labelled(
      'counter',
      'etcd_network_peer_sent_bytes_total',
      'Bytes of messages to a member.',
      each('sentBytes'),
    ),
    labelled(
      'counter',
      'etcd_network_peer_sent_failures_total',
      'Batches of messages to a member that were dropped.',
      each('sendFailures'),
    ),
    histogram(
      'etcd_network_peer_round_trip_time_seconds',
      'Round-trip time of pings to a member, in seconds.',
      () => traffic().map(([To, { roundTrips }]) => [{ To }, roundTrips]),
    ),
  ];
}

function healthFamilies(health: HealthCounts): Family[] {
  const checks = () =>
    health.checks.entries().map(([key, counts]) => {
      const [type = '', name = ''] = key.split(' ');
      return [{ type, name }, counts] as const;
    });
  return [
    counter('etcd_server_health_success', 'Successful health checks.', () => health.successes),
    counter('etcd_server_health_failures', 'Failed health checks.', () => health.failures),
    labelled('gauge', 'etcd_server_healthcheck', 'The last result of each check.', function* () {
      for (const [labels, { isHealthy }] of checks()) yield { value: Number(isHealthy), labels };
    }),
    labelled('counter', 'etcd_server_healthchecks_total', 'Results of each check.', function* () {
      for (const [labels, { successes, failures }] of checks()) {
        yield { value: successes, labels: { ...labels, status: 'success' } };
        yield { value: failures, labels: { ...labels, status: 'error' } };
      }
    }),
  ];
}

/** Returns go-grpc-prometheus' `grpc_server_*` metrics and the two `etcd_network_client_grpc_*` byte counters. */
function callFamilies(rpcs: RpcTable): Family[] {
  const each = (value: 'started' | 'received' | 'sent') => () =>
    rpcs.all().map(({ labels, counts }) => ({ value: counts[value], labels }));
  const sum = (value: 'receivedBytes' | 'sentBytes') => () =>
    rpcs.counts.values().reduce((total, counts) => total + counts[value], 0);
  return [
    counter(
      'etcd_network_client_grpc_received_bytes_total',
      'Bytes of messages from clients.',
      sum('receivedBytes'),
    ),
    counter('etcd_network_client_grpc_sent_bytes_total', 'Bytes of messages to clients.', sum('sentBytes')),
    labelled('counter', 'grpc_server_started_total', 'RPCs started.', each('started')),
    labelled('counter', 'grpc_server_msg_received_total', 'Messages received.', each('received')),
    labelled('counter', 'grpc_server_msg_sent_total', 'Messages sent.', each('sent')),
    labelled('counter', 'grpc_server_handled_total', 'RPCs completed, by status.', function* () {
      for (const { labels, counts } of rpcs.all()) {
        for (const [code, value] of counts.handled.entries()) {
          if (value !== undefined) yield { value, labels: { ...labels, grpc_code: goName(code) } };
        }
      }
    }),
    ...(rpcs.isTimed
      ? [
          histogram('grpc_server_handling_seconds', 'Time to handle an RPC.', function* () {
            for (const { labels, counts } of rpcs.all())
              if (counts.seconds !== undefined) yield [labels, counts.seconds];
          }),
        ]
      : []),
  ];
}

/** Returns Go's name for a gRPC code, such as `InvalidArgument` for INVALID_ARGUMENT. */
function goName(code: number): string {
  if (code === StatusCode.OK) return 'OK';
  if (code === StatusCode.CANCELLED) return 'Canceled';
  if (code > StatusCode.UNAUTHENTICATED) return 'Unknown';
  const words = statusName(code).split('_');
  return words.map((word) => word.charAt(0) + word.slice(1).toLowerCase()).join('');
}
