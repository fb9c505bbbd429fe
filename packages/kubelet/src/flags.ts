/**
 * All flags of the kubelet. To find the code that uses a flag, search for the flag's name. The flags for
 * capacity, reservations and eviction thresholds are read in `machine/node-facts.ts`.
 *
 * In Kubernetes: `KubeletFlags` and `AddKubeletConfigFlags` in cmd/kubelet/app/options/options.go.
 */
import { quantityValue } from '@kubelab/api/quantity';
import { type FlagSpec, type Flags, parseDuration } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN, DEFAULT_POD_CIDRS } from '@kubelab/component-base/default-networks';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';
import { EVICTION_HARD_DEFAULT } from './core/eviction-thresholds.ts';
import { labelsProblem, taintsProblem } from './core/node-marks.ts';

export interface KubeletFlagSpec extends FlagSpec {
  /** The corresponding `KubeletConfiguration` field, for `--config` and `/configz`. */
  readonly field?: string;
}

export const KEY_ALGORITHMS = [
  'ECDSA-P256',
  'ECDSA-P384',
  'RSA-2048',
  'RSA-3072',
  'RSA-4096',
  'ML-DSA-44',
  'ML-DSA-65',
  'ML-DSA-87',
];

const oneOf =
  (...known: readonly string[]) =>
  ([value = '']: readonly string[]) =>
    known.includes(value) ? undefined : `must be one of ${known.join(', ')}`;
const between =
  (low: string, high: string) =>
  ([text = '']: readonly string[]) => {
    const [ms = 0, lowMs = 0, highMs = 0] = [text, low, high].map(parseDuration);
    return ms >= lowMs && ms <= highMs ? undefined : `must be between ${low} and ${high}`;
  };

export const kubeletFlags = {
  'config-dir': {
    type: 'string',
    description: 'a folder of KubeletConfiguration files, named *.conf, that override --config in name order',
  },

  // The node and its Node object
  'hostname-override': { type: 'string', description: 'the name of the Node; by default the host name' },
  'node-ip': {
    type: 'string',
    required: true,
    description: 'the InternalIP of the Node, or one address of each family, separated by a comma',
  },
  'register-node': {
    type: 'boolean',
    default: true,
    field: 'registerNode',
    description: 'create the Node object; if false, wait until it exists',
  },
  'register-with-taints': {
    type: 'list',
    default: [],
    check: taintsProblem,
    description: 'taints with which the Node is created, as key=value:effect',
  },
  'cloud-provider': {
    type: 'string',
    check: ([name]) =>
      name === '' || name === 'external' ? undefined : 'the only cloud provider is "external"',
    description: 'external: the Node stays tainted until a cloud controller manager initializes it',
  },
  'node-labels': {
    type: 'list',
    default: [],
    check: labelsProblem,
    description: 'labels of the Node, as name=value',
  },
  'node-capacity': {
    type: 'list',
    default: [],
    description:
      'the capacity of the Node, such as cpu=4,memory=4Gi,pods=110; by default that of the machine',
  },
  'max-pods': {
    type: 'number',
    description: 'the maximum number of pods on the node; it overrides pods in --node-capacity',
  },
  'kube-reserved': {
    type: 'list',
    default: [],
    field: 'kubeReserved',
    description: 'resources reserved for Kubernetes itself, such as cpu=100m,memory=200Mi',
  },
  'system-reserved': {
    type: 'list',
    default: [],
    field: 'systemReserved',
    description: 'resources reserved for the operating system, such as cpu=100m,memory=200Mi',
  },
  'node-lease-duration-seconds': {
    type: 'number',
    default: 40,
    field: 'nodeLeaseDurationSeconds',
    description: 'the duration of the node’s Lease, which is renewed after a quarter of it',
  },
  'node-status-update-frequency': {
    type: 'duration',
    default: 10_000,
    field: 'nodeStatusUpdateFrequency',
    description: 'how often the node’s status is checked for changes',
  },

  // The API server and certificates
  kubeconfig: { type: 'string', required: true, description: 'the kubeconfig with the node’s credentials' },
  master: {
    type: 'list',
    description: 'URLs of API servers (https:// or grpcs://) to use instead of the kubeconfig’s',
  },
  'bootstrap-kubeconfig': {
    type: 'string',
    description: 'a kubeconfig with a bootstrap token, with which a new node requests its certificate',
  },
  'cert-dir': {
    type: 'string',
    description: 'the folder for certificates that the cluster issues; by default pki in --root-dir',
  },
  'rotate-certificates': {
    type: 'boolean',
    default: true,
    field: 'rotateCertificates',
    description: 'renew the kubelet’s client certificate before it expires',
  },
  'client-certificate-key-algorithm': {
    type: 'string',
    default: 'ECDSA-P256',
    field: 'clientCertificateKeyAlgorithm',
    description: `the key of a requested client certificate: ${KEY_ALGORITHMS.join(', ')}`,
  },
  'server-certificate-key-algorithm': {
    type: 'string',
    default: 'ECDSA-P256',
    field: 'serverCertificateKeyAlgorithm',
    description: 'the key of a requested serving certificate, with the same choices',
  },

  // The kubelet's HTTP server
  address: {
    type: 'string',
    default: '0.0.0.0',
    field: 'address',
    description: 'the address on which the kubelet listens',
  },
  port: {
    type: 'number',
    default: 10250,
    field: 'port',
    description: 'the TLS port for logs, exec and metrics',
  },
  'healthz-port': {
    type: 'number',
    field: 'healthzPort',
    description: 'the plain HTTP port for /healthz, or 0 for none; by default 10248, except on a hollow node',
  },
  'healthz-bind-address': {
    type: 'string',
    default: '127.0.0.1',
    field: 'healthzBindAddress',
    description: 'the address of --healthz-port',
  },
  'client-ca-file': {
    type: 'string',
    required: true,
    description: 'the CA that verifies the certificates of clients of the port',
  },
  'tls-cert-file': {
    type: 'string',
    field: 'tlsCertFile',
    description:
      'the serving certificate, reloaded when it changes; by default one is requested from the cluster',
  },
  'tls-private-key-file': {
    type: 'string',
    field: 'tlsPrivateKeyFile',
    description: 'the private key of the serving certificate',
  },

  // Containers
  'container-runtime-endpoint': {
    type: 'string',
    default: 'unix:///run/docker.sock',
    field: 'containerRuntimeEndpoint',
    description:
      'the socket of a Docker engine, of containerd or of another CRI runtime; "hollow" only simulates pods',
  },
  'require-runtime': {
    type: 'boolean',
    default: false,
    description:
      'exit if the container runtime does not respond at startup, as upstream does, instead of waiting for it',
  },
  'cgroup-driver': {
    type: 'string',
    default: 'cgroupfs',
    field: 'cgroupDriver',
    check: ([name]) =>
      name === 'cgroupfs' || name === 'systemd' ? undefined : 'must be cgroupfs or systemd',
    description: 'the cgroup driver; only cgroupfs is supported, and systemd is ignored with a warning',
  },
  'pod-max-pids': {
    type: 'number',
    field: 'podPidsLimit',
    default: -1,
    description:
      'the maximum number of processes and threads in each pod; with -1, only the limit for all pods together applies',
  },
  'cgroup-root': {
    type: 'string',
    field: 'cgroupRoot',
    description:
      'the parent cgroup of all pods, for a runtime with the cgroupfs driver; without it pod-level limits are not enforced',
  },
  'missing-cgroup-controllers': {
    type: 'list',
    default: [],
    description: 'the cgroup controllers that the node lacks, cpu or memory; their limits are not enforced',
  },
  'cpu-cfs-quota-period': {
    type: 'duration',
    default: 100,
    field: 'cpuCFSQuotaPeriod',
    check: between('1ms', '1s'),
    description: 'the period over which CPU limits are enforced',
  },
  'memory-throttling-factor': {
    type: 'number',
    field: 'memoryThrottlingFactor',
    check: ([factor]) =>
      Number(factor) > 0 && Number(factor) <= 1 ? undefined : 'must be above 0 and at most 1',
    description:
      'on cgroup v2, throttle a container at this fraction of the way from its memory request to its limit',
  },
  'memory-reservation-policy': {
    type: 'string',
    default: 'None',
    field: 'memoryReservationPolicy',
    check: oneOf('None', 'TieredReservation'),
    description: 'None, or TieredReservation: on cgroup v2, requested memory is protected from reclaim',
  },
  'swap-behavior': {
    type: 'string',
    default: 'NoSwap',
    field: 'memorySwap.swapBehavior',
    check: oneOf('NoSwap', 'LimitedSwap'),
    description:
      'NoSwap, or LimitedSwap: on cgroup v2, Burstable containers get swap in proportion to their memory requests',
  },
  'max-container-restart-period': {
    type: 'duration',
    default: 300_000,
    field: 'crashLoopBackOff.maxContainerRestartPeriod',
    check: between('1s', '5m'),
    description: 'the longest delay before a crash-looping container is restarted',
  },
  'seccomp-default': {
    type: 'boolean',
    default: false,
    field: 'seccompDefault',
    description: 'give containers without a seccomp profile the runtime’s default profile',
  },
  'allowed-unsafe-sysctls': {
    type: 'list',
    default: [],
    field: 'allowedUnsafeSysctls',
    description: 'unsafe sysctls that pods may set, as names or patterns such as kernel.msg*',
  },
  'default-pod-sysctls': {
    type: 'list',
    default: [],
    field: 'defaultPodSysctls',
    description: 'sysctls for every pod that does not set them itself, such as net.core.somaxconn=1024',
  },
  'max-parallel-starts': {
    type: 'number',
    default: 3,
    description: 'the number of pods whose containers are started at the same time',
  },
  'hollow-pod-files': {
    type: 'boolean',
    default: true,
    description:
      'whether a hollow node fetches tokens and writes the files of pods, which no process there reads',
  },
  'hollow-progress': {
    type: 'boolean',
    default: true,
    description: 'whether a hollow node records Normal events, and reports a pod that it is about to start',
  },
  'pod-logs-dir': {
    type: 'string',
    default: '/var/log/pods',
    field: 'podLogsDir',
    description: 'the folder for the log files of containers',
  },
  'container-log-max-size': {
    type: 'string',
    field: 'containerLogMaxSize',
    check: ([size = '']) => ((quantityValue(size) ?? 0) > 0 ? undefined : 'expected a size such as 10Mi'),
    description: 'the size at which the log of a container is rotated; by default 10Mi',
  },
  'container-log-max-files': {
    type: 'number',
    field: 'containerLogMaxFiles',
    check: ([count]) =>
      Number.isInteger(Number(count)) && Number(count) > 1 ? undefined : 'expected an integer greater than 1',
    description: 'the maximum number of log files of a container; by default 5, and 3 in a Docker engine',
  },
  'removed-pod-logs-max': {
    type: 'string',
    default: '100Mi',
    description: 'the total size up to which logs of deleted pods are kept on the node; 0 keeps none',
  },

  // Images
  'serialize-image-pulls': {
    type: 'boolean',
    default: true,
    field: 'serializeImagePulls',
    description: 'pull one image at a time',
  },
  'image-pull-progress-deadline': {
    type: 'duration',
    default: 300_000,
    description:
      'cancel an image pull if it receives no data for this long. The timeout doubles on each retry, and 0 means 24 hours. ' +
      'Applies to pulls by Docker and by the image cache',
  },
  'image-credential-provider-config': {
    type: 'string',
    description:
      'a CredentialProviderConfig file, or a folder of them, that lists registry credential plugins',
  },
  'image-credential-provider-bin-dir': { type: 'string', description: 'the folder with those plugins' },
  'image-pull-credentials-verification-policy': {
    type: 'string',
    default: 'NeverVerifyPreloadedImages',
    field: 'imagePullCredentialsVerificationPolicy',
    description:
      'which images on the node a pod may use without pull credentials: ' +
      'NeverVerify, NeverVerifyPreloadedImages, NeverVerifyAllowlistedImages or AlwaysVerify',
  },
  'preloaded-images-verification-allowlist': {
    type: 'list',
    default: [],
    field: 'preloadedImagesVerificationAllowlist',
    description:
      'the repositories for NeverVerifyAllowlistedImages, such as registry.example/app or registry.example/team/*',
  },
  'images-endpoint': { type: 'string', description: 'the URL of the lab’s image server' },
  'images-ca-file': { type: 'string', description: 'the CA that verifies the image server' },
  'images-client-cert': { type: 'string', description: 'the client certificate for the image server' },
  'images-client-key': { type: 'string', description: 'the private key of --images-client-cert' },
  'host-images': {
    type: 'string',
    default: 'registry',
    description:
      "when an image on the host replaces the node's copy. registry: only if the pull policy is Always. " +
      'shared: whenever a container starts. fallback: like registry, but the node keeps an image that you built on it or loaded. ' +
      'pulled: like registry, but an image that was built on the host has to be loaded',
  },
  'images-dir': {
    type: 'string',
    description: 'a folder of image archives, each named <image with _ for / and :>.tar',
  },

  // Volumes and plugins
  'root-dir': {
    type: 'string',
    default: '/var/lib/kubelet',
    description: 'the folder for the volumes of pods and the kubelet’s own files',
  },
  'shared-volumes-dir': {
    type: 'string',
    description: 'a folder that all nodes of the lab share, for volumes of the class "shared"',
  },
  'private-runtime': {
    type: 'boolean',
    default: false,
    description:
      "let pods mount the sockets and folders of container runtimes; set it only if the host's engine is not at these paths",
  },
  'temporary-root': {
    type: 'boolean',
    default: false,
    description:
      "store the data of hostPath and local volumes in --root-dir if it is on the node's root file system, which may be replaced",
  },
  'plugin-dir': {
    type: 'string',
    default: '/var/lib/kubelet',
    description: 'the folder in which device plugins, DRA drivers and CSI drivers find the kubelet',
  },

  // Pod networking
  'manage-network': {
    type: 'boolean',
    default: true,
    description:
      "set up routes to the pods of other nodes, masquerading and host ports; if false, these are left to the runtime's CNI plugin",
  },
  'cluster-cidr': {
    type: 'string',
    default: DEFAULT_POD_CIDRS.IPv4,
    description: 'the address range of all pods; traffic to other addresses is masqueraded',
  },
  'pod-cidr': {
    type: 'string',
    field: 'podCIDR',
    description: 'the address range of this node’s pods; by default the cluster assigns one',
  },
  'pod-cidr-file': { type: 'string', description: 'a file to which the node’s pod CIDR is written' },
  'cluster-dns': {
    type: 'list',
    default: [],
    field: 'clusterDNS',
    description: 'the addresses of the DNS servers that pods use',
  },
  'cluster-domain': {
    type: 'string',
    default: DEFAULT_CLUSTER_DOMAIN,
    field: 'clusterDomain',
    description: 'the cluster’s DNS domain',
  },
  'resolv-conf': {
    type: 'string',
    default: '/etc/resolv.conf',
    field: 'resolvConf',
    description: 'the resolv.conf on which the DNS settings of pods are based; empty for none',
  },
  'dns-search': {
    type: 'list',
    description: 'search domains for pods that replace those of --resolv-conf; "." for none',
  },
  'dns-forwarder': {
    type: 'string',
    description: 'the name server for pods that cannot reach those of --resolv-conf; default: --cluster-dns',
  },
  'image-mounts-file': {
    type: 'string',
    description: 'a JSON file that lists node files to mount into containers, by image',
  },

  // Static pods
  'pod-manifest-path': {
    type: 'string',
    field: 'staticPodPath',
    description: 'a file or folder with manifests of static pods, which run without an API server',
  },
  'file-check-frequency': {
    type: 'duration',
    default: 20_000,
    field: 'fileCheckFrequency',
    description: 'how often --pod-manifest-path is read again, in case a change went unnoticed',
  },
  'manifest-url': {
    type: 'string',
    field: 'staticPodURL',
    description: 'the URL of a manifest of static pods',
  },
  'manifest-url-header': {
    type: 'list',
    default: [],
    description: 'HTTP headers for --manifest-url, as name:value',
  },
  'http-check-frequency': {
    type: 'duration',
    default: 20_000,
    field: 'httpCheckFrequency',
    description: 'how often --manifest-url is fetched',
  },

  // Eviction and shutdown
  'eviction-hard': {
    type: 'list',
    default: EVICTION_HARD_DEFAULT,
    field: 'evictionHard',
    description:
      'thresholds at which pods are evicted at once, such as memory.available<100Mi; 0 turns one off',
  },
  'eviction-soft': {
    type: 'list',
    default: [],
    field: 'evictionSoft',
    description: 'thresholds at which pods are evicted after --eviction-soft-grace-period',
  },
  'eviction-soft-grace-period': {
    type: 'list',
    default: [],
    field: 'evictionSoftGracePeriod',
    description:
      'how long a soft threshold must be met before pods are evicted, such as memory.available=1m30s',
  },
  'eviction-max-pod-grace-period': {
    type: 'number',
    default: 0,
    field: 'evictionMaxPodGracePeriod',
    description: 'the maximum grace period, in seconds, for a pod evicted by a soft threshold',
  },
  'eviction-pressure-transition-period': {
    type: 'duration',
    default: 300_000,
    field: 'evictionPressureTransitionPeriod',
    description: 'how long the Node keeps a pressure condition after the pressure has ended',
  },
  'single-process-oom-kill': {
    type: 'boolean',
    default: false,
    field: 'singleProcessOOMKill',
    description:
      'on cgroup v2, let an OOM kill end one process instead of the whole container, as on cgroup v1',
  },
  'shutdown-grace-period': {
    type: 'duration',
    default: 0,
    field: 'shutdownGracePeriod',
    description: 'the time that pods get to terminate when the kubelet is stopped; 0 leaves them running',
  },
  'shutdown-grace-period-critical-pods': {
    type: 'duration',
    default: 0,
    field: 'shutdownGracePeriodCriticalPods',
    description:
      'the part of --shutdown-grace-period that is reserved for critical pods, which terminate last',
  },
  'shutdown-grace-period-by-pod-priority': {
    type: 'list',
    default: [],
    check: (pairs) =>
      pairs.every((pair) => /^-?\d+=\d+$/.test(pair)) ? undefined : 'expected priority=seconds',
    description:
      'in place of --shutdown-grace-period, the seconds for the pods from each priority upwards, such as 0=30,1000=10',
  },

  // Garbage collection
  'image-gc-high-threshold': {
    type: 'number',
    default: 85,
    field: 'imageGCHighThresholdPercent',
    description: 'the disk usage in percent at which unused images are removed; 100 turns this off',
  },
  'image-gc-low-threshold': {
    type: 'number',
    default: 80,
    field: 'imageGCLowThresholdPercent',
    description: 'the disk usage in percent at which the removal of unused images stops',
  },
  'minimum-image-ttl-duration': {
    type: 'duration',
    default: 120_000,
    field: 'imageMinimumGCAge',
    description: 'the minimum age of an unused image before it can be removed',
  },
  'image-maximum-gc-age': {
    type: 'duration',
    default: 0,
    field: 'imageMaximumGCAge',
    description: 'how long an image may be unused before it is removed; 0 for no limit',
  },
  'maximum-dead-containers': {
    type: 'number',
    default: -1,
    description: 'the maximum number of terminated containers that the node keeps; -1 for no limit',
  },

  // Flags for the optional CPU, memory and topology managers.
  'cpu-manager-policy': {
    type: 'string',
    default: 'none',
    field: 'cpuManagerPolicy',
    description:
      'none, or static: containers of Guaranteed pods that request whole CPUs get them exclusively',
  },
  'cpu-manager-policy-options': {
    type: 'list',
    default: [],
    field: 'cpuManagerPolicyOptions',
    description: 'options of the static policy, such as full-pcpus-only=true,strict-cpu-reservation=true',
  },
  'cpu-manager-reconcile-period': {
    type: 'duration',
    default: 10_000,
    field: 'cpuManagerReconcilePeriod',
    description: 'how often the CPU assignments of running containers are checked',
  },
  'reserved-cpus': {
    type: 'string',
    field: 'reservedSystemCPUs',
    description:
      'CPUs that no container gets exclusively, such as 0-1; they replace cpu in --kube-reserved and --system-reserved',
  },
  'memory-manager-policy': {
    type: 'string',
    default: 'None',
    field: 'memoryManagerPolicy',
    description:
      'None, or Static: containers of Guaranteed pods get their memory from as few NUMA nodes as possible',
  },
  'reserved-memory': {
    type: 'string',
    default: '',
    description: 'the memory reserved on each NUMA node, such as 0:memory=1Gi;1:memory=512Mi',
  },
  'topology-manager-policy': {
    type: 'string',
    default: 'none',
    field: 'topologyManagerPolicy',
    description:
      'how strictly CPUs and memory must share NUMA nodes: none, best-effort, restricted or single-numa-node',
  },
  'topology-manager-scope': {
    type: 'string',
    default: 'container',
    field: 'topologyManagerScope',
    description: 'whether the topology policy applies to each container or to a whole pod: container or pod',
  },

  ...featureGatesFlag,
} as const satisfies Readonly<Record<string, KubeletFlagSpec>>;

export type KubeletFlags = Flags<typeof kubeletFlags>;

/** Returns the flag's value, or throws if it is not one of the `known` values. */
export function choiceOf<T extends string>(
  flags: KubeletFlags,
  name: keyof KubeletFlags,
  known: readonly T[],
): T {
  const value = known.find((each) => each === flags[name]);
  if (value === undefined)
    throw new Error(`--${name}: "${String(flags[name])}" must be one of ${known.join(', ')}`);
  return value;
}
