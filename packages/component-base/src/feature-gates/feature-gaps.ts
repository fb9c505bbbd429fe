/**
 * Features that Kubernetes enables by default but kubelab lacks. `feature-gaps.test.ts` checks that no gate
 * has been overlooked.
 */
const CONFIG = 'The kubelet logs a warning if its configuration sets';
const WINDOWS = 'There are no Windows nodes.';
const TOPOLOGY = `The topology manager has no options. ${CONFIG} \`topologyManagerPolicyOptions\`.`;
const SELINUX = 'Volumes are not relabeled or mounted with an SELinux context.';

export const FEATURE_GAPS: Readonly<Record<string, string>> = {
  CPUManagerPolicyOptions: 'The option `prefer-align-cpus-by-uncorecache` is rejected.',
  HugepageAwareEviction: 'Nodes have no huge pages.',
  KubeletCgroupDriverFromCRI: 'The kubelet always uses the `cgroupfs` driver.',
  KubeletSeparateDiskGC: 'There are no `containerfs` eviction signals.',
  SELinuxChangePolicy: SELINUX,
  SELinuxMount: SELINUX,
  SELinuxMountReadWriteOncePod: SELINUX,
  StructuredAuthenticationConfigurationEgressSelector:
    'Issuers are reached directly. The API server logs a warning if `egressSelectorType` is set.',
  TopologyManagerPolicyBetaOptions: TOPOLOGY,
  TopologyManagerPolicyOptions: TOPOLOGY,
  UnknownVersionInteroperabilityProxy:
    'API servers do not proxy to each other, and `--peer-ca-file` is rejected.',
  WindowsCPUAndMemoryAffinity: WINDOWS,
  WindowsGracefulNodeShutdown: WINDOWS,
};
