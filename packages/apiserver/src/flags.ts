import type { Flags, FlagSpecs } from '@kubelab/component-base';
import { DEFAULT_SERVICE_CIDRS } from '@kubelab/component-base/default-networks';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';
import { reviewVersionFlag } from './core/review-version.ts';
import { PARTS } from './optional/parts.ts';

const OPTIONAL_POD_SUBRESOURCES =
  'attach dynamic ephemeralcontainers eviction exec log portforward proxy resize'.split(' ');

/**
 * Flag names match upstream's. Only `--grpc-port`, `--envtest`, `--tracing`, `--built-in-metrics-api`,
 * `--etcd-startup-timeout`, `--etcd-fallback-servers` and `--member-logs-endpoint` are specific to kubelab.
 */
const OWN_FLAGS = {
  // Serving
  'bind-address': {
    type: 'string',
    default: '0.0.0.0',
    description: 'the address to listen on; further addresses, separated by commas, serve only the REST API',
  },
  'secure-port': { type: 'number', default: 6443, description: 'the HTTPS port of the REST API' },
  'grpc-port': { type: 'number', default: 6444, description: "the gRPC port for kubelab's own components" },
  'advertise-address': {
    type: 'string',
    description: 'the address to advertise to clients; by default the listen address',
  },
  'endpoint-reconciler-type': {
    type: 'string',
    default: 'lease',
    description:
      'lease and master-count add this server to the endpoints of the kubernetes Service; none leaves them unchanged',
    check: ([type = '']) =>
      ['lease', 'master-count', 'none'].includes(type) ? undefined : 'must be lease, master-count or none',
  },
  'tls-cert-file': { type: 'string', description: 'the serving certificate' },
  'tls-private-key-file': { type: 'string', description: 'the key of the serving certificate' },
  'tls-sni-cert-key': {
    type: 'list',
    default: [],
    keepsCommas: true,
    description: 'a certificate for other host names, as CERT,KEY or CERT,KEY:NAME,NAME; may be repeated',
  },
  'tls-cipher-suites': {
    type: 'list',
    description: 'the cipher suites for TLS 1.2, by their standard names',
  },
  'tls-curve-preferences': {
    type: 'list',
    description: 'the key exchange groups, by their standard numbers',
  },
  'strict-transport-security-directives': {
    type: 'list',
    description: 'the directives of the Strict-Transport-Security header',
  },
  'cert-dir': {
    type: 'string',
    description:
      'a folder with apiserver.crt and apiserver.key, used if --tls-cert-file is not given; they are created if both are missing',
  },
  // Upstream has 600 seats, for many cores. One thread interleaves all running requests, so with that many
  // nothing would queue, and a heartbeat would be as slow as the flood around it.
  'max-requests-inflight': {
    type: 'number',
    default: 80,
    description: 'with --max-mutating-requests-inflight, the number of seats that all priority levels share',
  },
  'max-mutating-requests-inflight': {
    type: 'number',
    default: 40,
    description: 'additional seats, added to --max-requests-inflight',
  },
  'min-request-timeout': {
    type: 'number',
    default: 1800,
    description: 'a watch without a timeout ends after one to two times this many seconds',
    check: ([seconds]) => (Number(seconds) > 0 ? undefined : 'must be greater than 0'),
  },
  'runtime-config': {
    type: 'list',
    default: [],
    description: 'API versions to turn on or off, such as api/beta=true or batch/v1=false',
  },
  'disable-pod-subresources': {
    type: 'list',
    default: [],
    description: 'subresources of pods that are not served, such as exec,attach',
    check: (names) =>
      names
        .flatMap((text) => text.split(','))
        .every((name) => name === '' || OPTIONAL_POD_SUBRESOURCES.includes(name))
        ? undefined
        : `valid values are: ${OPTIONAL_POD_SUBRESOURCES.join(', ')}`,
  },
  ...featureGatesFlag,
  envtest: {
    type: 'boolean',
    default: false,
    description:
      'as under envtest: do not aggregate ClusterRoles or serve metrics.k8s.io, and ignore removed feature gates',
  },
  'built-in-metrics-api': {
    type: 'boolean',
    default: true,
    description: "serve metrics.k8s.io from the kubelets' statistics, without a metrics-server",
  },

  // Storage
  'etcd-servers': { type: 'list', required: true, description: 'the URLs of the etcd members' },
  'etcd-prefix': { type: 'string', default: '/registry', description: 'the prefix of all keys in etcd' },
  'etcd-cafile': { type: 'string', description: "the CA that verifies etcd's certificates" },
  'etcd-certfile': { type: 'string', description: 'the client certificate for etcd' },
  'etcd-keyfile': { type: 'string', description: 'the key of the client certificate for etcd' },
  'etcd-compaction-interval': {
    type: 'duration',
    default: 300_000,
    description: 'how often old revisions are compacted; 0 turns compaction off',
  },
  'etcd-startup-timeout': {
    type: 'duration',
    default: 0,
    description: 'exit if etcd has not responded this long after the start; 0 keeps waiting',
  },
  'etcd-fallback-servers': {
    type: 'list',
    default: [],
    description: 'additional etcd endpoints for failover; startup waits only for --etcd-servers',
  },
  'watch-cache': {
    type: 'boolean',
    default: true,
    description: 'if false, limit also applies to lists with resourceVersion=0; the cache is used either way',
  },
  'event-ttl': { type: 'duration', default: 3_600_000, description: 'how long events are kept' },
  'service-cluster-ip-range': {
    type: 'string',
    default: DEFAULT_SERVICE_CIDRS.IPv4,
    description:
      'the CIDR of cluster IPs; for dual stack, two separated by a comma, with the default family first',
  },
  'service-node-port-range': {
    type: 'string',
    default: '30000-32767',
    description: 'the range of node ports',
  },

  // Authentication
  'client-ca-file': {
    type: 'string',
    required: true,
    description: 'the CA that verifies client certificates',
  },
  'anonymous-auth': {
    type: 'boolean',
    description: 'treat requests without credentials as those of system:anonymous (default true)',
  },
  'service-account-issuer': {
    type: 'list',
    default: ['https://kubernetes.default.svc.cluster.local'],
    description: 'the issuer of service account tokens; if repeated, the first signs and all are accepted',
    check: (issuers) => (issuers.length === 0 ? 'must not be empty' : undefined),
  },
  'service-account-jwks-uri': {
    type: 'string',
    description: "the URL of the token keys in the OpenID discovery document; default: this server's address",
  },
  'service-account-key-file': {
    type: 'list',
    default: [],
    description: 'the public keys that verify service account tokens',
  },
  'service-account-signing-key-file': {
    type: 'string',
    description: 'the private key that signs service account tokens',
  },
  'api-audiences': {
    type: 'list',
    description: 'a token must be valid for one of these audiences; by default --service-account-issuer',
  },
  'service-account-max-token-expiration': {
    type: 'duration',
    default: 0,
    description: 'the maximum lifetime of a service account token; 0 means no limit',
  },
  'service-account-extend-token-expiration': {
    type: 'boolean',
    default: true,
    description: 'keep the tokens of pods valid for a year, for programs that read their token only once',
  },

  // Authorization
  'authorization-mode': {
    type: 'list',
    default: ['Node', 'RBAC'],
    description: 'the authorizers to ask, in order: Node, RBAC, ABAC, Webhook, AlwaysAllow or AlwaysDeny',
  },
  'authorization-config': {
    type: 'string',
    description:
      'an AuthorizationConfiguration file that replaces --authorization-mode; changes are reloaded',
  },
  'authorization-policy-file': {
    type: 'string',
    description: 'the policies of the ABAC authorizer, one JSON object on each line',
  },
  'authorization-webhook-config-file': {
    type: 'string',
    description: 'a kubeconfig for the server of the Webhook authorizer',
  },
  'authorization-webhook-cache-authorized-ttl': {
    type: 'duration',
    default: 300_000,
    description: 'how long to cache "allowed" responses from the authorization webhook',
  },
  'authorization-webhook-cache-unauthorized-ttl': {
    type: 'duration',
    default: 30_000,
    description: 'how long to cache "not allowed" responses from the authorization webhook',
  },
  'authorization-webhook-version': {
    ...reviewVersionFlag,
    description: 'the version of the SubjectAccessReviews sent to the authorization webhook: v1 or v1beta1',
  },

  // Admission
  'enable-admission-plugins': {
    type: 'list',
    default: [],
    description: 'admission plugins to run in addition to the default ones',
  },
  'disable-admission-plugins': {
    type: 'list',
    default: [],
    description: 'default admission plugins to turn off',
  },
  'admission-control-config-file': {
    type: 'string',
    description: 'an AdmissionConfiguration file with the settings of admission plugins',
  },
  'default-not-ready-toleration-seconds': {
    type: 'number',
    default: 300,
    description: 'how long a pod stays on a node that is not ready, unless it has its own toleration',
  },
  'default-unreachable-toleration-seconds': {
    type: 'number',
    default: 300,
    description: 'how long a pod stays on an unreachable node, unless it has its own toleration',
  },

  tracing: {
    type: 'boolean',
    default: true,
    description: 'keep the newest writes and their causes in memory, for kubelab trace',
  },

  // Audit
  'audit-policy-file': {
    type: 'string',
    description: 'the audit policy file; without it, nothing is recorded',
  },
  'audit-log-path': { type: 'string', description: "the file of the audit log, or '-' for standard output" },
  'audit-log-maxage': {
    type: 'number',
    default: 366,
    description: 'how many days rotated audit logs are kept; 0 means no limit',
  },
  'audit-log-maxbackup': {
    type: 'number',
    default: 100,
    description: 'how many rotated audit logs are kept; 0 means all',
  },
  'audit-log-maxsize': {
    type: 'number',
    default: 100,
    description: 'the size in megabytes at which the audit log is rotated; 0 means never',
  },
  'audit-webhook-config-file': {
    type: 'string',
    description: 'a kubeconfig for the server that receives audit events',
  },
  'audit-webhook-batch-max-size': {
    type: 'number',
    default: 400,
    description: 'the maximum number of audit events in one request to the audit webhook',
  },
  'audit-webhook-batch-max-wait': {
    type: 'duration',
    default: 30_000,
    description: 'how long to wait before sending a batch of audit events that is not full',
  },

  // Connections to kubelets and aggregated API servers
  'kubelet-certificate-authority': {
    type: 'string',
    description: "the CA that verifies the kubelets' serving certificates; without it, they are not verified",
  },
  'kubelet-client-certificate': { type: 'string', description: 'the client certificate for kubelets' },
  'kubelet-client-key': { type: 'string', description: 'the key of the client certificate for kubelets' },
  'member-logs-endpoint': {
    type: 'string',
    description: "the URL of the service that serves the logs of a lab's members, which are shown as pods",
  },
  'proxy-client-cert-file': {
    type: 'string',
    description: 'the client certificate for requests that are proxied to aggregated API servers',
  },
  'proxy-client-key-file': {
    type: 'string',
    description: 'the key of the client certificate for aggregated API servers',
  },
} as const satisfies FlagSpecs;

/**
 * All flags that have an effect. Each optional part of the server declares its own flags, which are rejected
 * as unknown if that part is not included.
 */
export const FLAGS = {
  ...OWN_FLAGS,
  ...Object.fromEntries(PARTS.flatMap(({ flags = {} }) => Object.entries(flags))),
};

export type ApiServerFlags = Flags<typeof OWN_FLAGS>;
