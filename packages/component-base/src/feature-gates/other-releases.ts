/**
 * Feature gates that other releases of kube-apiserver accept. Test suites that pin such a release still set
 * them.
 */
import type { Arguments, Notice } from '../member.ts';

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** Gates that were removed after their feature had graduated, so the feature is always on. */
const GRADUATED = words(`
  AdmissionWebhookMatchConditions AdvancedAuditing AggregatedDiscoveryEndpoint AggregatedDiscoveryRemoveBetaType
  AnonymousAuthConfigurableEndpoints AnyVolumeDataSource APIListChunking APIPriorityAndFairness APISelfSubjectReview
  APIServerTracing AppArmor AppArmorFields AuthorizeNodeWithSelectors AuthorizeWithSelectors BoundServiceAccountTokenVolume
  BtreeWatchCache CloudDualStackNodeIPs ComponentSLIs ConfigurableFSGroupPolicy ConsistentHTTPGetHandlers
  ConsistentListFromCache ControllerManagerLeaderMigration CPUManager CRDValidationRatcheting CRIContainerLogRotation
  CronJobControllerV2 CronJobsScheduledAnnotation CronJobTimeZone CSIInlineVolume CSIMigration CSIMigrationAWS
  CSIMigrationAzureDisk CSIMigrationAzureFile CSIMigrationGCE CSIMigrationOpenStack CSIMigrationPortworx CSIMigrationvSphere
  CSINodeExpandSecret CSIServiceAccountToken CSIStorageCapacity CSIVolumeFSGroupPolicy CSRDuration CustomResourceDefaulting
  CustomResourceFieldSelectors CustomResourcePublishOpenAPI CustomResourceSubresources CustomResourceValidation
  CustomResourceValidationExpressions CustomResourceWebhookConversion DaemonSetUpdateSurge DefaultPodTopologySpread
  DelegateFSGroupToCSIDriver DevicePluginCDIDevices DevicePlugins DisableAcceleratorUsageMetrics DisableAllocatorDualWrite
  DisableCloudProviders DisableKubeletCloudCredentialProviders DownwardAPIHugePages DryRun DynamicResourceAllocation
  EfficientWatchResumption ElasticIndexedJob EndpointSlice EndpointSliceNodeName EndpointSliceProxying
  EndpointSliceTerminatingCondition EphemeralContainers EvenPodsSpread ExecProbeTimeout ExpandCSIVolumes ExpandedDNSConfig
  ExpandInUsePersistentVolumes ExpandPersistentVolumes GenericEphemeralVolume GRPCContainerProbe HonorPVReclaimPolicy
  HPAContainerMetrics HugePageStorageMediumSize IdentifyPodOS ImmutableEphemeralVolumes IndexedJob
  IngressClassNamespacedParams InPlacePodVerticalScaling IPTablesOwnershipCleanup IPv6DualStack JobBackoffLimitPerIndex
  JobManagedBy JobMutableNodeSchedulingDirectives JobPodFailurePolicy JobPodReplacementPolicy JobReadyPods JobSuccessPolicy
  JobTrackingWithFinalizers KMSv2 KMSv2KDF KubeletCredentialProviders KubeletPodResources KubeletPodResourcesGetAllocatable
  KubeletTracing KubeProxyDrainingTerminatingNodes LegacyServiceAccountTokenCleanUp LegacyServiceAccountTokenNoAutoGeneration
  LegacyServiceAccountTokenTracking LoadBalancerIPMode LocalStorageCapacityIsolation LogarithmicScaleDown
  MatchLabelKeysInPodAffinity MemoryManager MinDomainsInPodTopologySpread MinimizeIPTablesRestore MixedProtocolLBService
  MultiCIDRServiceAllocator NamespaceDefaultLabelName NetworkPolicyEndPort NewVolumeManagerReconstruction NFTablesProxyMode
  NodeLease NodeOutOfServiceVolumeDetach NodeSwap NonPreemptingPriority OpenAPIV3 OrderedNamespaceDeletion
  PDBUnhealthyPodEvictionPolicy PersistentVolumeLastPhaseTransitionTime PodAffinityNamespaceSelector PodDisruptionBudget
  PodDisruptionConditions PodHostIPs PodIndexLabel PodLifecycleSleepAction PodLifecycleSleepActionAllowZero PodOverhead
  PodSchedulingReadiness PodSecurity PreferNominatedNode PreferSameTrafficDistribution ProbeHostPodSecurityStandards
  ProbeTerminationGracePeriod ProxyTerminatingEndpoints ReadWriteOncePod RecoverVolumeExpansionFailure
  RecursiveReadOnlyMounts RelaxedDNSSearchValidation RelaxedEnvironmentVariableValidation RemainingItemCount RemoveSelfLink
  ResilientWatchCacheInitialization RetroactiveDefaultStorageClass RetryGenerateName RootCAConfigMap RunAsGroup RuntimeClass
  SchedulerQueueingHints SCTPSupport SeccompDefault SeparateTaintEvictionController ServerSideApply ServerSideFieldValidation
  ServiceAccountIssuerDiscovery ServiceAccountTokenJTI ServiceAccountTokenNodeBinding
  ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo ServiceAppProtocol ServiceInternalTrafficPolicy
  ServiceIPStaticSubrange ServiceLBNodePortControl ServiceLoadBalancerClass ServiceNodePortStaticSubrange
  ServiceTrafficDistribution SetHostnameAsFQDN SidecarContainers SizeMemoryBackedVolumes StableLoadBalancerNodeSet
  StartupProbe StatefulSetAutoDeletePVC StatefulSetMinReadySeconds StatefulSetStartOrdinal StorageObjectInUseProtection
  StreamingCollectionEncodingToJSON StreamingCollectionEncodingToProtobuf StrictCostEnforcementForVAP
  StrictCostEnforcementForWebhooks StructuredAuthenticationConfiguration StructuredAuthorizationConfiguration
  SupplementalGroupsPolicy SuspendJob Sysctls SystemdWatchdog TokenRequest TokenRequestProjection TopologyAwareHints
  TopologyManager TTLAfterFinished UserNamespacesStatelessPodsSupport ValidatingAdmissionPolicy VolumeSnapshotDataSource
  WarningHeaders WatchBookmark WindowsEndpointSliceProxying WindowsHostProcessContainers WinDSR WinOverlay
  ZeroLimitedNominalConcurrencyShares
`);

/** Gates that were removed together with their feature, so the feature is always off. */
const WITHDRAWN = words(`
  AllowOverwriteTerminationGracePeriodSeconds AllowServiceLBStatusOnNonLB CSIMigrationRBD
  DefaultHostNetworkHostPortsInPodTemplates DRAControlPlaneController DynamicKubeletConfig GangScheduling
  LegacySidecarContainers MultiCIDRRangeAllocator NetworkPolicyStatus SecurityContextDeny ServiceTopology
  SkipReadOnlyValidationGCE StreamingProxyRedirects UserNamespacesPodSecurityStandards VolumeCapacityPriority
  WatchFromStorageWithoutResourceVersion WindowsHostNetwork WorkloadAwarePreemption
`);

/** Gates of client-go and of the kubelet. They make no difference to the clients of an API server. */
const IRRELEVANT = words(`
  AtomicFIFO ClientsAllowCBOR ClientsPreferCBOR InformerResourceVersion InOrderInformers InOrderInformersBatchProcess
  InPlacePodVerticalScalingAllocatedStatus InTreePluginPortworxUnregister PreventStaticPodAPIReferences WatchListClient
`);

/** Reports whether a setting of another release's or component's gate asks for what kubelab does anyway. */
export function changesNothing(setting: string): boolean {
  const [name = '', value = ''] = setting
    .replace(/^kube:/, '')
    .split('=')
    .map((part) => part.trim());
  if (/^(1|t|true)$/i.test(value)) return GRADUATED.has(name) || IRRELEVANT.has(name);
  return /^(0|f|false)$/i.test(value) && (WITHDRAWN.has(name) || IRRELEVANT.has(name));
}

/**
 * Removes feature gates that belong to other Kubernetes releases from a command line. A gate is only removed
 * if its value matches kubelab's behavior; otherwise it stays and is rejected later. Returns undefined if
 * there is nothing to remove.
 */
export function withoutOtherReleasesGates(given: readonly string[]): Exclude<Arguments, string> | undefined {
  const notices: Notice[] = [];
  const argv = given.map((word, index) => {
    const flag = word.startsWith('--feature-gates=') ? '--feature-gates=' : '';
    if (flag === '' && given[index - 1] !== '--feature-gates') return word;
    const settings = word.slice(flag.length).split(',');
    const msg = 'ignoring a feature gate of another release or component of Kubernetes';
    for (const gate of settings.filter(changesNothing))
      notices.push({ level: 'warn', msg, fields: { gate } });
    return flag + settings.filter((setting) => !changesNothing(setting)).join(',');
  });
  return notices.length === 0 ? undefined : { argv, notices };
}
