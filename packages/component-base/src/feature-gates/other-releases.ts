/**
 * Feature gates that other releases of kube-apiserver accept. Test suites that pin such a release still set
 * them.
 */
import type { Arguments, Notice } from '../member.ts';

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** Gates that were removed after their feature had graduated, so the feature is always on. */
const GRADUATED = words(`
  AdmissionWebhookMatchConditions AdvancedAuditing AggregatedDiscoveryEndpoint APIListChunking
  APIPriorityAndFairness APISelfSubjectReview AppArmor AppArmorFields BoundServiceAccountTokenVolume
  CloudDualStackNodeIPs ComponentSLIs ConfigurableFSGroupPolicy ConsistentHTTPGetHandlers ControllerManagerLeaderMigration
  CPUManager CRIContainerLogRotation CronJobControllerV2 CronJobsScheduledAnnotation CronJobTimeZone CSIInlineVolume CSIMigration
  CSIMigrationAWS CSIMigrationAzureDisk CSIMigrationAzureFile CSIMigrationGCE CSIMigrationOpenStack CSIMigrationPortworx
  CSIMigrationvSphere CSINodeExpandSecret CSIServiceAccountToken CSIStorageCapacity CSIVolumeFSGroupPolicy CSRDuration
  CustomResourceDefaulting CustomResourcePublishOpenAPI CustomResourceSubresources CustomResourceValidation
  CustomResourceValidationExpressions CustomResourceWebhookConversion DaemonSetUpdateSurge DefaultPodTopologySpread
  DelegateFSGroupToCSIDriver DevicePluginCDIDevices DevicePlugins DisableAcceleratorUsageMetrics DisableCloudProviders
  DisableKubeletCloudCredentialProviders DownwardAPIHugePages DryRun EfficientWatchResumption ElasticIndexedJob EndpointSlice
  EndpointSliceNodeName EndpointSliceProxying EndpointSliceTerminatingCondition EphemeralContainers EvenPodsSpread ExpandCSIVolumes
  ExpandedDNSConfig ExpandInUsePersistentVolumes ExpandPersistentVolumes GenericEphemeralVolume GRPCContainerProbe
  HonorPVReclaimPolicy HPAContainerMetrics HugePageStorageMediumSize IdentifyPodOS ImmutableEphemeralVolumes IndexedJob
  IngressClassNamespacedParams IPTablesOwnershipCleanup IPv6DualStack JobMutableNodeSchedulingDirectives
  JobPodFailurePolicy JobReadyPods JobTrackingWithFinalizers KMSv2 KMSv2KDF KubeletCredentialProviders
  KubeletPodResources KubeletPodResourcesGetAllocatable KubeProxyDrainingTerminatingNodes LegacyServiceAccountTokenCleanUp
  LegacyServiceAccountTokenNoAutoGeneration LegacyServiceAccountTokenTracking LoadBalancerIPMode LocalStorageCapacityIsolation
  MemoryManager MinDomainsInPodTopologySpread MinimizeIPTablesRestore MixedProtocolLBService
  NamespaceDefaultLabelName NetworkPolicyEndPort NewVolumeManagerReconstruction NodeLease NodeOutOfServiceVolumeDetach
  NonPreemptingPriority OpenAPIV3 PDBUnhealthyPodEvictionPolicy PersistentVolumeLastPhaseTransitionTime
  PodAffinityNamespaceSelector PodDisruptionBudget PodDisruptionConditions PodHostIPs PodIndexLabel
  PodOverhead PodSecurity PreferNominatedNode ProbeHostPodSecurityStandards
  ProbeTerminationGracePeriod ProxyTerminatingEndpoints ReadWriteOncePod RemainingItemCount
  RemoveSelfLink RetroactiveDefaultStorageClass RootCAConfigMap RunAsGroup RuntimeClass SCTPSupport
  SeccompDefault ServerSideApply ServerSideFieldValidation ServiceAccountIssuerDiscovery ServiceAppProtocol
  ServiceInternalTrafficPolicy ServiceIPStaticSubrange ServiceLBNodePortControl ServiceLoadBalancerClass
  ServiceNodePortStaticSubrange ServiceTrafficDistribution SetHostnameAsFQDN SizeMemoryBackedVolumes StableLoadBalancerNodeSet
  StartupProbe StatefulSetAutoDeletePVC StatefulSetMinReadySeconds StatefulSetStartOrdinal StorageObjectInUseProtection
  StrictCostEnforcementForVAP StrictCostEnforcementForWebhooks StructuredAuthorizationConfiguration SuspendJob Sysctls TokenRequest
  TokenRequestProjection TopologyAwareHints TopologyManager TTLAfterFinished UserNamespacesStatelessPodsSupport
  ValidatingAdmissionPolicy VolumeSnapshotDataSource WarningHeaders WatchBookmark WindowsEndpointSliceProxying
  WindowsHostProcessContainers ZeroLimitedNominalConcurrencyShares
`);

/** Gates that were removed together with their feature, so the feature is always off. */
const WITHDRAWN = words(`
  AllowServiceLBStatusOnNonLB CSIMigrationRBD DefaultHostNetworkHostPortsInPodTemplates DRAControlPlaneController DynamicKubeletConfig
  LegacySidecarContainers MultiCIDRRangeAllocator NetworkPolicyStatus SecurityContextDeny ServiceTopology SkipReadOnlyValidationGCE
  StreamingProxyRedirects UserNamespacesPodSecurityStandards VolumeCapacityPriority WatchFromStorageWithoutResourceVersion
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
