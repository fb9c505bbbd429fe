import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FEATURE_GAPS } from './feature-gaps.ts';
import { KNOWN_FEATURES } from './known-features.ts';

const words = (text: string): string[] => text.trim().split(/\s+/);

/** Gates whose features kubelab implements. */
const IMPLEMENTED = words(`
  AllowParsingUserUIDFromCertAuth AllowServiceExternalIPs AnonymousAuthConfigurableEndpoints AnyVolumeDataSource
  AuthorizeNodeWithSelectors AuthorizePodWebsocketUpgradeCreatePermission AuthorizeWithSelectors ClearingNominatedNodeNameAfterBinding
  ConstrainedImpersonation ContainerRestartRules CPUManagerPolicyBetaOptions CRDObservedGenerationTracking CRDValidationRatcheting
  CSIServiceAccountTokenSecrets CustomResourceFieldSelectors DeploymentReplicaSetTerminatingReplicas DisableNodeKubeProxyVersion
  DRAAdminAccess DRAConsumableCapacity DRADeviceBindingConditions DRADeviceTaints DRAExtendedResource DRAPartitionableDevices
  DRAPrioritizedList DRAResourceClaimDeviceStatus DRAResourceClaimGranularStatusAuthorization DynamicResourceAllocation EnvFiles
  ExecProbeTimeout ExtendWebSocketsToKubelet GracefulNodeShutdown HostnameOverride HPAConfigurableTolerance ImageMaximumGCAge ImageVolume
  InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScaling InPlacePodVerticalScalingInitContainers JobBackoffLimitPerIndex
  JobManagedBy JobPodReplacementPolicy JobSuccessPolicy KubeletEnsureSecretPulledImages KubeletFineGrainedAuthz KubeletPodResourcesDynamicResources
  KubeletPodResourcesGet KubeletPodResourcesListUseActivePods LogarithmicScaleDown LoggingBetaOptions MatchLabelKeysInPodAffinity
  MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge MultiCIDRServiceAllocator
  MutablePodResourcesForSuspendedJobs MutableSchedulingDirectivesForSuspendedJobs MutatingAdmissionPolicy NFTablesProxyMode
  NodeDeclaredFeatures NodeInclusionPolicyInPodTopologySpread NodeLogQuery NominatedNodeNameForExpectation OpenAPIEnums
  OrderedNamespaceDeletion PodDeletionCost PodLevelResources PodLifecycleSleepAction PodLifecycleSleepActionAllowZero
  PodObservedGenerationTracking PodReadyToStartContainersCondition PodSchedulingReadiness PodTopologyLabelsAdmission
  PortForwardWebsockets PreferSameTrafficDistribution PreventStaticPodAPIReferences
  ProcMountType RecoverVolumeExpansionFailure RecursiveReadOnlyMounts RelaxedDNSSearchValidation
  RelaxedEnvironmentVariableValidation RelaxedServiceNameValidation ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile
  RemoteRequestHeaderUID ResourceHealthStatus ResourceHealthStatusMessage RestartAllContainersOnContainerExits RetryGenerateName
  RotateKubeletServerCertificate SchedulerQueueingHints SeparateTaintEvictionController ServiceAccountNodeAudienceRestriction
  ServiceAccountTokenJTI ServiceAccountTokenNodeBinding ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo
  ServiceCIDRStatusFieldWiping SidecarContainers StatefulSetSemanticRevisionComparison StorageVersionHash StrictIPCIDRValidation
  StructuredAuthenticationConfiguration SupplementalGroupsPolicy TokenRequestServiceAccountUIDValidation TranslateStreamCloseWebsocketRequests
  UserNamespacesSupport VolumeAttributesClass WatchList
`);

/**
 * Gates that select an algorithm or a library inside upstream's components, and affect only their speed, logs
 * and metrics.
 */
const INTERNAL = words(`
  AtomicFIFO BtreeWatchCache ClientsAllowTLSCacheGC ConsistentListFromCache ContextualLogging DeclarativeValidation
  DeclarativeValidationBeta DetectCacheInconsistency DisableAllocatorDualWrite InformerResourceVersion InOrderInformers
  InOrderInformersBatchProcess ListFromCacheSnapshot OpportunisticBatching PLEGOnDemandRelist ResilientWatchCacheInitialization
  SchedulerAsyncPreemption SchedulerPopFromBackoffQ SizeBasedListCostEstimate StorageNamespaceIndex StreamingCollectionEncodingToJSON
  StreamingCollectionEncodingToProtobuf UnlockWhileProcessingFIFO WatchCacheInitializationPostStartHook WatchListClient
`);

test('every feature gate that is on by default is listed in IMPLEMENTED, INTERNAL or FEATURE_GAPS', () => {
  const enabled = Object.entries(KNOWN_FEATURES).flatMap(([name, { isDefault }]) => (isDefault ? name : []));
  assert.deepEqual(
    [...IMPLEMENTED, ...INTERNAL, ...Object.keys(FEATURE_GAPS)].toSorted(),
    enabled.toSorted(),
  );
});
