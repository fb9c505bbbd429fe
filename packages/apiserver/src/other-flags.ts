import { type FlagSpec, type FlagSpecs, KUBERNETES_MINOR } from '@kubelab/component-base';

/**
 * A group of kube-apiserver flags that have no effect here. They are recognized so that existing manifests
 * and scripts work. A value is accepted if it matches this server's behaviour. Any other value is rejected,
 * with `why` as the reason.
 */
interface Group {
  readonly why: string;
  /**
   * The accepted values of each flag, separated by `|`. Boolean flags can be given without a value on the
   * command line.
   */
  readonly flags: Readonly<Record<string, string>>;
}

const GROUPS: readonly Group[] = [
  {
    why: 'privileged pods are controlled by the Pod Security level of their namespace',
    flags: { 'allow-privileged': 'true' },
  },
  {
    why: 'audit events are written one at a time as audit.k8s.io/v1 JSON, and are not truncated',
    flags: {
      'audit-log-format': 'json',
      'audit-log-mode': 'blocking',
      'audit-log-version': 'audit.k8s.io/v1',
      'audit-log-compress': 'false',
      'audit-log-truncate-enabled': 'false',
      'audit-log-truncate-max-batch-size': '',
      'audit-log-truncate-max-event-size': '',
      'audit-log-batch-buffer-size': '',
      'audit-log-batch-max-size': '1',
      'audit-log-batch-max-wait': '',
      'audit-log-batch-throttle-burst': '',
      'audit-log-batch-throttle-enable': 'false',
      'audit-log-batch-throttle-qps': '',
    },
  },
  {
    why: 'audit events are sent in batches as audit.k8s.io/v1, are not truncated, and are retried after a failure',
    flags: {
      'audit-webhook-mode': 'batch',
      'audit-webhook-version': 'audit.k8s.io/v1',
      'audit-webhook-initial-backoff': '',
      'audit-webhook-batch-initial-backoff': '',
      'audit-webhook-truncate-enabled': 'false',
      'audit-webhook-truncate-max-batch-size': '',
      'audit-webhook-truncate-max-event-size': '',
      'audit-webhook-batch-buffer-size': '',
      'audit-webhook-batch-throttle-burst': '',
      'audit-webhook-batch-throttle-enable': 'false',
      'audit-webhook-batch-throttle-qps': '',
    },
  },
  {
    why: 'a token is always invalid once its ServiceAccount is deleted',
    flags: { 'service-account-lookup': 'true' },
  },
  {
    why: 'all objects are stored as JSON in one etcd cluster',
    flags: {
      'storage-backend': 'etcd3',
      'storage-media-type': 'application/json',
      'etcd-servers-overrides': '',
    },
  },
  { why: 'objects are stored without compression', flags: { 'storage-compression-config': '' } },
  {
    why: 'the timeouts and intervals of requests to etcd cannot be changed',
    flags: {
      'storage-initialization-timeout': '1m0s|1m',
      'etcd-count-metric-poll-period': '1m0s|1m',
      'etcd-db-metric-poll-interval': '30s',
      'etcd-healthcheck-timeout': '2s',
      'etcd-readycheck-timeout': '2s',
    },
  },
  { why: 'the reuse of etcd leases cannot be changed', flags: { 'lease-reuse-duration-seconds': '60' } },
  {
    why: 'the watch cache is always on and holds all objects',
    flags: { 'watch-cache-sizes': '', 'watch-cache-max-events': '0', 'default-watch-cache-size': '100' },
  },
  {
    why: 'kubelets are reached at their internal addresses',
    flags: {
      'kubelet-preferred-address-types': 'InternalIP|InternalIP,ExternalIP,Hostname|InternalIP,Hostname',
    },
  },
  { why: 'the timeout of requests to kubelets cannot be changed', flags: { 'kubelet-timeout': '5s' } },
  { why: "a kubelet's port is taken from the status of its Node", flags: { 'kubelet-port': '10250' } },
  {
    why: 'nodes, webhooks and aggregated servers are reached directly',
    flags: { 'egress-selector-config-file': '' },
  },
  { why: 'connections are not throttled', flags: { 'max-connection-bytes-per-sec': '0' } },
  {
    why: 'requests for aggregated servers go to the endpoints of their Services, and redirects are refused',
    flags: { 'enable-aggregator-routing': 'true', 'aggregator-reject-forwarding-redirect': 'true' },
  },
  {
    why: 'each API server has a lease that lists it in the endpoints of the Service kubernetes',
    flags: { 'apiserver-count': '1|2|3|4|5' },
  },
  {
    why: 'the Service kubernetes is always of type ClusterIP',
    flags: { 'kubernetes-service-node-port': '0' },
  },
  {
    why: 'all API servers of a cluster have the same version, so they do not proxy requests to each other',
    flags: { 'peer-ca-file': '', 'peer-advertise-ip': '', 'peer-advertise-port': '' },
  },
  {
    why: `this server implements Kubernetes 1.${KUBERNETES_MINOR} and cannot emulate another version`,
    flags: {
      'emulated-version': `1.${KUBERNETES_MINOR}|kube=1.${KUBERNETES_MINOR}`,
      'min-compatibility-version': `1.${KUBERNETES_MINOR - 1}|kube=1.${KUBERNETES_MINOR - 1}`,
      'emulation-forward-compatible': 'false',
      'runtime-config-emulation-forward-compatible': 'false',
    },
  },
  {
    why: 'schedulers and controller managers elect their leaders with their own Leases',
    flags: {
      'coordinated-leadership-lease-duration': '15s',
      'coordinated-leadership-renew-deadline': '10s',
      'coordinated-leadership-retry-period': '2s',
    },
  },
  { why: 'API Priority and Fairness is always on', flags: { 'enable-priority-and-fairness': 'true' } },
  { why: 'the default request timeout cannot be changed', flags: { 'request-timeout': '1m0s|1m|60s' } },
  {
    why: 'the concurrency of collection deletes cannot be changed',
    flags: { 'delete-collection-workers': '1' },
  },
  { why: 'the server does not close connections to rebalance clients', flags: { 'goaway-chance': '0' } },
  {
    why: 'the HTTP/2 settings cannot be changed',
    flags: { 'http2-max-streams-per-connection': '250', 'disable-http2-serving': 'false' },
  },
  {
    why: 'owned objects are always deleted with their owners',
    flags: { 'enable-garbage-collector': 'true' },
  },
  { why: '/livez has no grace period', flags: { 'livez-grace-period': '0|0s' } },
  {
    why: 'the server stops within 30 seconds: it refuses new connections, ends watches, and finishes requests in flight',
    flags: {
      'shutdown-delay-duration': '0|0s',
      'shutdown-send-retry-after': 'false',
      'shutdown-watch-termination-grace-period': '0|0s',
    },
  },
  { why: 'connections use TLS 1.2 or 1.3', flags: { 'tls-min-version': 'VersionTLS12' } },
  {
    why: 'the port cannot be shared with other processes',
    flags: { 'permit-address-sharing': 'false', 'permit-port-sharing': 'false' },
  },
  { why: 'the server identifies itself by --advertise-address', flags: { 'external-hostname': '' } },
  {
    why: 'this server sends no CORS headers; use "kubectl proxy" instead',
    flags: { 'cors-allowed-origins': '' },
  },
  {
    why: 'traces are not recorded: see the metrics, the audit log and the Audit-Id header',
    flags: { 'tracing-config-file': '' },
  },
  {
    why: 'use a Node.js profiler instead, such as "node --cpu-prof"',
    flags: { profiling: 'false', 'contention-profiling': 'false', 'debug-socket-path': '' },
  },
  {
    why: 'all metrics are served with all their labels',
    flags: {
      'allow-metric-labels': '',
      'allow-metric-labels-manifest': '',
      'disabled-metrics': '',
      'show-hidden-metrics-for-version': '',
    },
  },
  {
    why: 'logs are JSON lines on standard error; use --v=4 for more detail',
    flags: {
      'logging-format': 'json',
      'log-flush-frequency': '5s',
      'log-json-info-buffer-size': '0',
      'log-json-split-stream': 'false',
      'log-text-info-buffer-size': '0',
      'log-text-split-stream': 'false',
      vmodule: '',
    },
  },
  {
    why: 'use --enable-admission-plugins and --disable-admission-plugins',
    flags: { 'admission-control': '' },
  },
  {
    why: 'responses do not report the load of the server',
    flags: { 'enable-endpoint-load-metrics': 'false' },
  },
  { why: 'see "kubelab logs"', flags: { 'enable-logs-handler': 'false' } },
  { why: 'see "kubelab version"', flags: { version: 'false' } },
];

const isBoolean = (accepted: string) => accepted === 'true' || accepted === 'false';
const acceptedValue = (accepted: string) =>
  accepted === '' ? '' : ` (accepted value: ${accepted.split('|')[0]})`;

export const OTHER_FLAGS: FlagSpecs = Object.fromEntries(
  GROUPS.flatMap(({ why, flags }) =>
    Object.entries(flags).map(([name, accepted]): [string, FlagSpec] => [
      name,
      {
        type: isBoolean(accepted) ? 'boolean' : 'string',
        description: why,
        isHidden: true,
        check: (words) =>
          accepted.split('|').includes(words.join(','))
            ? undefined
            : `not supported: ${why}${acceptedValue(accepted)}`,
      },
    ]),
  ),
);
