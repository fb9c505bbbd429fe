import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FEATURE_GAPS } from './feature-gaps.ts';
import { KNOWN_FEATURES } from './known-features.ts';

const words = (text: string): string[] => text.trim().split(/\s+/);

/** Gates whose features kubelab implements. */
const IMPLEMENTED = words(`
  AllowUnsafeMalformedObjectDeletion APIResponseCompression APIServerIdentity ClientsAllowCARotation ComponentFlagz ComponentStatusz
  ExcludeAdmissionWebhookVirtualResources ManifestBasedAdmissionControlConfig NativeHistograms ShardedListAndWatch
  StructuredAuthenticationConfigurationJWKSMetrics UnauthenticatedHTTP2DOSMitigation WatchListCompression WebhookRoundTripLoadBalancing
  AllowParsingUserUIDFromCertAuth AllowServiceExternalIPs
  AuthorizePodWebsocketUpgradeCreatePermission ClearingNominatedNodeNameAfterBinding
  ConstrainedImpersonation ContainerRestartRules CPUManagerPolicyBetaOptions CRDObservedGenerationTracking
  CSIServiceAccountTokenSecrets DeploymentReplicaSetTerminatingReplicas DisableNodeKubeProxyVersion
  ContainerStopSignals CRIListStreaming DefaultPodSysctls GRPCContainerProbeTLS H2CContainerProbe
  InPlacePodVerticalScalingMemoryBackedVolumes KubeletInUserNamespace
  ContainerCheckpoint CustomCPUCFSQuotaPeriod DisableCPUQuotaWithExclusiveCPUs GracefulNodeShutdownBasedOnPodPriority
  KubeletCrashLoopBackOffMax KubeletPSI KubeletServiceAccountTokenForCredentialProviders MutableCSINodeAllocatableCount
  KubeProxyIPVS KubeProxyNFTablesLocalhostNodePorts MemoryQoS PodsAPI
  DRAAdminAccess DRAConsumableCapacity DRADeviceBindingConditions DRADeviceTaints DRAExtendedResource DRAPartitionableDevices
  DRADeviceTaintRules DRAFractionalCapacityRange DRAListTypeAttributes DRAOptionalNodeOperations
  InPlacePodVerticalScalingSchedulerPreemption StorageCapacityScoring VolumeLimitScaling DRASchedulerFilterTimeout
  DRAPrioritizedList DRAResourceClaimDeviceStatus DRAResourceClaimGranularStatusAuthorization EnvFiles
  ExtendWebSocketsToKubelet GracefulNodeShutdown HostnameOverride HPAConfigurableTolerance ImageMaximumGCAge ImageVolume
  InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScalingInitContainers
  HPAGeneration HPAScaleToZero MaxUnavailableStatefulSet NodeControllerLeaseCircuitBreaker PersistentVolumeClaimUnusedSinceTime
  StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet
  StaleControllerConsistencyStatefulSet StaleControllerConsistencyHPA StatefulSetRecreateStrategy StorageVersionMigrator
  KubeletEnsureSecretPulledImages KubeletFineGrainedAuthz KubeletPodResourcesDynamicResources
  KubeletPodResourcesGet KubeletPodResourcesListUseActivePods LoggingBetaOptions
  MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge
  MutablePodResourcesForSuspendedJobs MutableSchedulingDirectivesForSuspendedJobs MutatingAdmissionPolicy
  NodeDeclaredFeatures NodeInclusionPolicyInPodTopologySpread NodeLogQuery NominatedNodeNameForExpectation OpenAPIEnums
  PodDeletionCost PodLevelResources
  PodLevelResourcesFixDefaulting PodLevelResourcesFixInitContainerLimits PodLevelResourcesFixKubeletQOSClass
  PodObservedGenerationTracking PodReadyToStartContainersCondition PodTopologyLabelsAdmission
  PortForwardWebsockets
  AtomicWriteVolumeUserFields ClusterTrustBundle ClusterTrustBundleProjection EmptyDirVolumeMode PodCertificateRequest
  ExternalServiceAccountTokenSigner
  ProcMountType
  RelaxedServiceNameValidation ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile
  RemoteRequestHeaderUID ResourceHealthStatus ResourceHealthStatusMessage RestartAllContainersOnContainerExits
  RotateKubeletServerCertificate ServiceAccountNodeAudienceRestriction
 
  ServiceCIDRStatusFieldWiping StatefulSetSemanticRevisionComparison StorageVersionHash StrictIPCIDRValidation
  TokenRequestServiceAccountUIDValidation TranslateStreamCloseWebsocketRequests
  UserNamespacesSupport VolumeAttributesClass WatchList
`);

/**
 * Gates that select an algorithm or a library inside upstream's components, and affect only their speed, logs
 * and metrics.
 */
const INTERNAL = words(`
  AllocatorPoolBufferCap ClientsAllowConnectionPool ClientsAllowConnectionPoolFailureAvoidance ConcurrentWatchObjectDecode
  ConsistentGetFromCache EtcdRangeStream OpenAPIV2LazyBuild WatchCacheStallResume WatchFromStorageWithoutPrevKV
  WatchListClientConcurrentDecoding
  AtomicFIFO ClientsAllowTLSCacheGC ContextualLogging DeclarativeValidation
  DeclarativeValidationBeta DetectCacheInconsistency InformerResourceVersion InOrderInformers
  NFTablesNetlink
  InOrderInformersBatchProcess ListFromCacheSnapshot OpportunisticBatching PLEGOnDemandRelist
  HPAOptimizedSelectorStore
  SchedulerPreQueueingHints
  SchedulerAsyncPreemption SchedulerPopFromBackoffQ SizeBasedListCostEstimate StorageNamespaceIndex
  UnlockWhileProcessingFIFO WatchCacheInitializationPostStartHook WatchListClient
`);

test('every feature gate that is on by default is listed in IMPLEMENTED, INTERNAL or FEATURE_GAPS', () => {
  const enabled = Object.entries(KNOWN_FEATURES).flatMap(([name, { isDefault }]) => (isDefault ? name : []));
  assert.deepEqual(
    [...IMPLEMENTED, ...INTERNAL, ...Object.keys(FEATURE_GAPS)].toSorted(),
    enabled.toSorted(),
  );
});
