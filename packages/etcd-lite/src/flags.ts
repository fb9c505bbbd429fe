import type { FlagSpecs } from '@kubelab/component-base';

/**
 * The flags of etcd 3.5 with etcd's defaults, unless stated otherwise. Flags that are accepted but have no
 * effect are in `flags/accepted.ts`. Intervals without a unit are milliseconds, as in etcd.
 */
export const etcdFlags = {
  // ---- this member ----
  name: { type: 'string', default: 'default', description: 'name of this member' },
  'data-dir': { type: 'string', description: "folder for the member's data; default <name>.etcd" },
  'wal-dir': {
    type: 'string',
    description: 'separate folder for the write-ahead log; default <data-dir>/member/wal',
  },
  'unsafe-no-fsync': {
    type: 'boolean',
    default: false,
    description:
      'acknowledge writes without syncing the log; a crash of the machine can then lose or damage the data',
  },
  'snapshot-count': {
    type: 'number',
    default: 5000,
    description: 'number of applied entries between two checkpoints',
  },
  'experimental-snapshot-catchup-entries': {
    type: 'number',
    default: 1000,
    description: 'number of entries kept after a checkpoint, so that slow members can catch up',
  },
  'heartbeat-interval': { type: 'number', default: 100, description: 'ms between heartbeats' },
  'election-timeout': {
    type: 'number',
    default: 1000,
    description: 'ms without a leader before a member starts an election',
  },
  'quota-backend-bytes': {
    type: 'number',
    default: 0,
    description:
      'storage quota in bytes, above which writes are rejected; 0 means 2 GiB, and a negative value means no limit',
  },
  'max-txn-ops': {
    type: 'number',
    default: 128,
    description: 'maximum number of operations in a transaction',
  },
  'max-request-bytes': { type: 'number', default: 1_572_864, description: 'maximum size of a request' },
  'max-concurrent-streams': {
    type: 'number',
    default: 4_294_967_295,
    description: 'maximum number of open streams on one client connection',
  },
  'auto-compaction-mode': {
    type: 'string',
    default: 'periodic',
    description: 'whether history is compacted by age (periodic) or by number of revisions (revision)',
  },
  'auto-compaction-retention': {
    type: 'string',
    default: '0',
    description: 'how much history to keep: 5m, 12 (hours) or a number of revisions; 0 keeps all',
  },
  'experimental-watch-progress-notify-interval': {
    type: 'duration',
    default: 600_000,
    description: 'time between progress notifications on idle watches',
  },
  'experimental-warning-apply-duration': {
    type: 'duration',
    default: 100,
    description: 'requests that take longer to apply are logged and counted as slow',
  },

  'experimental-initial-corrupt-check': {
    type: 'boolean',
    default: false,
    description: "compare this member's data with the other members' before serving clients",
  },
  'experimental-corrupt-check-time': {
    type: 'duration',
    default: 0,
    description: "time between the leader's checks that all members have the same data; 0 turns them off",
  },
  'experimental-compact-hash-check-enabled': {
    type: 'boolean',
    default: false,
    description: 'check that all members have the same data every --experimental-compact-hash-check-time',
  },
  'experimental-compact-hash-check-time': {
    type: 'duration',
    default: 60_000,
    description: 'time between the checks of --experimental-compact-hash-check-enabled',
  },

  // ---- addresses ----
  'listen-client-urls': {
    type: 'list',
    default: ['http://localhost:2379'],
    description: 'URLs on which to listen for clients',
  },
  'listen-client-http-urls': {
    type: 'list',
    description: 'URLs on which to serve health, metrics and JSON; the client URLs then serve only gRPC',
  },
  'listen-metrics-urls': {
    type: 'list',
    description: 'further URLs on which to serve only metrics and health',
  },
  'listen-peer-urls': {
    type: 'list',
    default: ['http://localhost:2380'],
    description: 'URLs on which to listen for the other members',
  },
  'advertise-client-urls': {
    type: 'list',
    default: ['http://localhost:2379'],
    description: 'URLs at which clients can reach this member',
  },
  'initial-advertise-peer-urls': {
    type: 'list',
    default: ['http://localhost:2380'],
    description: 'URLs at which the other members can reach this one; must match --initial-cluster',
  },
  'grpc-keepalive-min-time': {
    type: 'duration',
    default: 5000,
    description: 'clients that ping more often than this are disconnected',
  },
  'grpc-keepalive-interval': {
    type: 'duration',
    default: 7_200_000,
    description: 'time between pings to a client; 0 turns them off',
  },
  'grpc-keepalive-timeout': {
    type: 'duration',
    default: 20_000,
    description: 'time after which a client that has not answered a ping is disconnected',
  },
  cors: { type: 'list', default: ['*'], description: 'origins from which browsers may send requests' },
  'host-whitelist': {
    type: 'list',
    default: ['*'],
    description: 'accepted values of the Host header in unencrypted HTTP requests',
  },
  'enable-grpc-gateway': { type: 'boolean', default: true, description: 'serve the JSON gateway under /v3/' },
  metrics: {
    type: 'string',
    default: 'basic',
    description: 'basic, or extensive to add histograms of the duration of calls',
  },

  // ---- the cluster ----
  'initial-cluster': {
    type: 'list',
    default: ['default=http://localhost:2380'],
    description: 'all members of the cluster, as name=peer-url,…',
  },
  'initial-cluster-state': {
    type: 'string',
    default: 'new',
    description: 'new to bootstrap a cluster, or existing to join one',
  },
  'initial-cluster-token': {
    type: 'string',
    default: 'etcd-cluster',
    description: 'a name that distinguishes clusters with the same addresses',
  },
  'strict-reconfig-check': {
    type: 'boolean',
    default: true,
    description: 'reject membership changes that would cause a loss of quorum',
  },
  'max-learners': { type: 'number', default: 1, description: 'maximum number of learners in the cluster' },
  'auto-promote': {
    type: 'boolean',
    default: false,
    description: 'promote every learner that has caught up, including those added with etcdctl',
  },
  'force-new-cluster': {
    type: 'boolean',
    default: false,
    description: 'start a new cluster of one member from the data in --data-dir',
  },
  'pre-vote': {
    type: 'boolean',
    default: true,
    description: 'start an election only after a majority has agreed to vote (Raft pre-vote)',
  },

  // ---- certificates ----
  'cert-file': { type: 'string', description: 'TLS certificate for client connections' },
  'key-file': { type: 'string', description: 'private key of --cert-file' },
  'trusted-ca-file': { type: 'string', description: 'CA that signs the certificates of clients' },
  'client-cert-auth': {
    type: 'boolean',
    default: false,
    description: 'require clients to present a certificate',
  },
  'client-crl-file': { type: 'string', description: 'list of revoked client certificates' },
  'client-cert-allowed-hostname': {
    type: 'list',
    description: 'accept only client certificates for one of these host names',
  },
  'auto-tls': {
    type: 'boolean',
    default: false,
    description: 'generate a self-signed certificate for client connections',
  },
  'peer-cert-file': {
    type: 'string',
    description: 'TLS certificate for connections to and from other members',
  },
  'peer-key-file': { type: 'string', description: 'private key of --peer-cert-file' },
  'peer-trusted-ca-file': {
    type: 'string',
    description: 'CA that signs the certificates of the other members',
  },
  'peer-client-cert-auth': {
    type: 'boolean',
    default: false,
    description: 'require other members to present a certificate',
  },
  'peer-crl-file': { type: 'string', description: 'list of revoked certificates of members' },
  'peer-cert-allowed-cn': {
    type: 'list',
    description: 'accept only certificates of members with one of these common names',
  },
  'peer-cert-allowed-hostname': {
    type: 'list',
    description: 'accept only certificates of members for one of these host names',
  },
  'peer-auto-tls': {
    type: 'boolean',
    default: false,
    description: 'generate a self-signed certificate for connections between members',
  },
  'self-signed-cert-validity': {
    type: 'number',
    default: 1,
    description: 'years for which generated certificates are valid',
  },
  'cipher-suites': { type: 'list', description: 'allowed cipher suites of TLS 1.2, by their names in Go' },
  'tls-min-version': {
    type: 'string',
    default: 'TLS1.2',
    description: 'oldest allowed version: TLS1.2 or TLS1.3',
  },
  'tls-max-version': { type: 'string', default: '', description: 'newest allowed version: TLS1.2 or TLS1.3' },

  // ---- users ----
  'auth-token': {
    type: 'string',
    default: 'simple',
    description: 'kind of login tokens: simple, or jwt,pub-key=…,priv-key=…,sign-method=…,ttl=…',
  },
  'bcrypt-cost': { type: 'number', default: 10, description: 'cost of hashing a password, 4 to 31' },
  'auth-token-ttl': {
    type: 'number',
    default: 300,
    description: 'seconds after which an unused token expires',
  },

  // ---- Logging ----
  logger: {
    type: 'string',
    default: 'zap',
    description: 'log format; the only one is zap, with one JSON object on each line',
  },
  'log-level': {
    type: 'string',
    default: 'info',
    description: 'debug, info, warn, error, panic or fatal',
  },
  'log-outputs': {
    type: 'list',
    default: ['default'],
    description: 'stderr (the default), stdout, or paths of files',
  },
} as const satisfies FlagSpecs;
