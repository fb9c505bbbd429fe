import { UPSTREAM_GATES } from '../generated/feature-gates.ts';

/** The maturity of a feature in Kubernetes. */
export type Stage = 'ALPHA' | 'BETA' | '' | 'DEPRECATED';

export interface FeatureSpec {
  readonly isDefault: boolean;
  /** Empty for a generally available feature. */
  readonly stage: Stage;
  /** Whether the gate is locked to its default value. */
  readonly isLocked: boolean;
  /** The effect of the gate in kubelab. Absent if the gate is accepted without an effect. */
  readonly switches: string | undefined;
}

export type Feature = keyof typeof UPSTREAM_GATES;

/**
 * The feature gates that have an effect in kubelab. `npm run tidy` compares this list with the gates that the
 * code checks.
 */
const EFFECTS: Readonly<Partial<Record<Feature, string>>> = {
  AllowInsecureKubeletCertificateSigningRequests: 'kubelet certificate requests for other names',
  AllowUnsafeMalformedObjectDeletion: 'deleting objects that cannot be read',
  APIResponseCompression: 'gzip for large responses',
  APIServerIdentity: 'a Lease for each API server',
  AtomicWriteVolumeUserFields: '`user` and `defaultUser` in volumes',
  CertificateSigningRequestMLDSA: 'ML-DSA keys in CertificateSigningRequests',
  ClusterTrustBundle: "ClusterTrustBundles, and the publisher of the API server's bundle",
  ClusterTrustBundleProjection: '`clusterTrustBundle` in projected volumes',
  ComponentFlagz: '`/flagz`',
  ComponentStatusz: '`/statusz`',
  ConstrainedImpersonation: 'impersonation limited to certain requests',
  ContainerCheckpoint: "the kubelet's `/checkpoint` endpoint",
  ContainerRestartRules: '`restartPolicyRules` in containers',
  ContainerStopSignals: '`stopSignal` in container lifecycles',
  CPUManagerPolicyAlphaOptions: 'alpha `--cpu-manager-policy-options`',
  CRIListStreaming: 'streaming lists of containers and images from a CRI runtime',
  CustomCPUCFSQuotaPeriod: "`cpuCFSQuotaPeriod` in the kubelet's configuration",
  DefaultPodSysctls: "`defaultPodSysctls` in the kubelet's configuration",
  DeploymentReplicaSetTerminatingReplicas: '`terminatingReplicas` in Deployment and ReplicaSet status',
  DRAConsumableCapacity: "sharing a device's capacity between claims",
  DRAFractionalCapacityRange: "fractions in the steps of a shared device's capacity",
  DRAListTypeAttributes: 'list-valued device attributes',
  DRANodeAllocatableResources: '`nodeAllocatableResources` in devices',
  DRAOptionalNodeOperations: '`skipNodeOperations` in ResourceSlices',
  DRAResourceClaimGranularStatusAuthorization: 'separate permissions for parts of ResourceClaim status',
  DRASchedulerFilterTimeout: "the time limit for choosing a pod's devices",
  EmptyDirVolumeMode: '`mode` in emptyDir volumes',
  EnvFiles: '`fileKeyRef` in environment variables',
  ExcludeAdmissionWebhookVirtualResources: 'not calling webhooks for token and access reviews',
  GenericWorkload: 'gang scheduling and a protection finalizer for PodGroups',
  GracefulNodeShutdownBasedOnPodPriority: "`shutdownGracePeriodByPodPriority` in the kubelet's configuration",
  GRPCContainerProbeTLS: '`mode: TLS` in gRPC probes',
  H2CContainerProbe: '`protocol: HTTP2` in HTTP probes',
  HostnameOverride: '`hostnameOverride` in pods',
  HPAConfigurableTolerance: '`tolerance` in autoscalers',
  HPAScaleToZero: '`minReplicas: 0` with object or external metrics',
  InPlacePodVerticalScalingMemoryBackedVolumes: 'resizing the `sizeLimit` of a memory-backed `emptyDir`',
  InPlacePodVerticalScalingSchedulerPreemption: 'preempting pods to make room for a deferred resize',
  KubeletCrashLoopBackOffMax: "`crashLoopBackOff` in the kubelet's configuration",
  KubeletEnsureSecretPulledImages: 'checking pull credentials for images that are already on a node',
  KubeletInUserNamespace: "`runningInUserNamespace` in a Node's status",
  KubeletServiceAccountTokenForCredentialProviders: 'service account tokens for image credential providers',
  KubeProxyIPVS: "kube-proxy's `ipvs` mode",
  KubeProxyNFTablesLocalhostNodePorts: "node ports on a node's `localhost` in `nftables` mode",
  ManifestBasedAdmissionControlConfig: 'webhooks and admission policies from files',
  MatchLabelKeysInPodTopologySpread: '`matchLabelKeys` in topology spread constraints',
  MaxUnavailableStatefulSet: '`maxUnavailable` in StatefulSets',
  MemoryQoS: "`memoryThrottlingFactor` and `memoryReservationPolicy` in the kubelet's configuration",
  MutatingAdmissionPolicy: 'the admission plugin and its resources',
  NativeHistograms: 'metrics in protobuf, with native histograms',
  NetworkIsolatedPods: 'accepting `podNetwork: Isolated`, which is not implemented',
  PersistentVolumeClaimUnusedSinceTime: 'the `Unused` condition of PersistentVolumeClaims',
  PodCertificateMLDSA: 'ML-DSA keys for pod certificates',
  PodLevelResources: 'pod-level `resources`',
  PodLevelResourcesFixInitContainerLimits: "rejecting an init container's limit that exceeds the pod's",
  PodsAPI: "the kubelet's gRPC API for pods",
  PodTopologyLabelsAdmission: 'PodTopologyLabels admission',
  RestartAllContainersOnContainerExits: 'running pods that have a `RestartAllContainers` rule',
  SELinuxMount: 'accepting `seLinuxChangePolicy: MountOption`',
  ServiceAccountNodeAudienceRestriction: "limiting kubelets' token requests to their pods' audiences",
  ServiceAccountTokenMLDSA: 'signing service account tokens with an ML-DSA key',
  ShardedListAndWatch: '`shardSelector` in lists and watches',
  StatefulSetRecreateStrategy: 'the `Recreate` strategy of StatefulSets',
  StorageCapacityScoring: 'preferring nodes with more free storage',
  StorageVersionMigrator: 'the `storagemigration.k8s.io` controller',
  TopologyAwareWorkloadScheduling: '`schedulingConstraints` in PodGroups',
  UnauthenticatedHTTP2DOSMitigation: 'closing HTTP/2 connections after an unauthenticated request',
  VolumeLimitScaling: '`preventPodSchedulingIfMissing` in CSIDrivers',
  WatchListCompression: 'gzip for streaming lists',
  WebhookRoundTripLoadBalancing: 'choosing an endpoint for each webhook call',
};

/**
 * Upstream's feature gates in alphabetical order, with their stage, their default and their effect in
 * kubelab.
 */
export const KNOWN_FEATURES = Object.fromEntries(
  Object.entries(UPSTREAM_GATES).map(([name, [stage, isDefault, isLocked]]): [string, FeatureSpec] => [
    name,
    { stage, isDefault, isLocked, switches: EFFECTS[name as Feature] },
  ]),
) as Readonly<Record<Feature, FeatureSpec>>;
