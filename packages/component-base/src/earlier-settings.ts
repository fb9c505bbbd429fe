/**
 * Translates the flag values that earlier releases accepted, and that Kubernetes has since removed. They are
 * stored in labs, static pod manifests and kubelet configuration files, and must not stop a component.
 */
import { type Feature, KNOWN_FEATURES } from './feature-gates/known-features.ts';
import { parseGoBoolean } from './flags.ts';

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** The feature gates of Kubernetes 1.36 that have been removed. */
const REMOVED_GATES = words(`
  AggregatedDiscoveryRemoveBetaType AllowOverwriteTerminationGracePeriodSeconds
  AnonymousAuthConfigurableEndpoints AnyVolumeDataSource APIServerTracing AuthorizeNodeWithSelectors
  AuthorizeWithSelectors BtreeWatchCache ConsistentListFromCache CRDValidationRatcheting
  CustomResourceFieldSelectors DisableAllocatorDualWrite DynamicResourceAllocation ExecProbeTimeout
  GangScheduling InPlacePodVerticalScaling JobBackoffLimitPerIndex JobManagedBy JobPodReplacementPolicy
  JobSuccessPolicy KubeletTracing LogarithmicScaleDown MatchLabelKeysInPodAffinity MultiCIDRServiceAllocator
  NFTablesProxyMode NodeSwap OrderedNamespaceDeletion PodLifecycleSleepAction PodLifecycleSleepActionAllowZero
  PodSchedulingReadiness PreferSameTrafficDistribution PreventStaticPodAPIReferences
  RecoverVolumeExpansionFailure RecursiveReadOnlyMounts RelaxedDNSSearchValidation
  RelaxedEnvironmentVariableValidation ResilientWatchCacheInitialization RetryGenerateName
  SchedulerQueueingHints SeparateTaintEvictionController ServiceAccountTokenJTI ServiceAccountTokenNodeBinding
  ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo SidecarContainers
  StreamingCollectionEncodingToJSON StreamingCollectionEncodingToProtobuf
  StructuredAuthenticationConfiguration SupplementalGroupsPolicy SystemdWatchdog WindowsHostNetwork WinDSR
  WinOverlay WorkloadAwarePreemption
`);

/** The feature gates that could be switched in 1.36, and are now locked. */
const LOCKED_GATES = words(`
  AuthorizePodWebsocketUpgradeCreatePermission DeclarativeValidationTakeover DisableCPUQuotaWithExclusiveCPUs
  DRADeviceBindingConditions DRADeviceTaintRules DRADeviceTaints DRAExtendedResource DRAPartitionableDevices
  DRAPrioritizedList DRAResourceClaimDeviceStatus ExtendWebSocketsToKubelet HostnameOverride
  HPAConfigurableTolerance InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScalingInitContainers
  NodeDeclaredFeatures PLEGOnDemandRelist PodCertificateRequest PodLevelResources
  PodReadyToStartContainersCondition PortForwardWebsockets RelaxedServiceNameValidation StrictIPCIDRValidation
  TranslateStreamCloseWebsocketRequests WatchCacheInitializationPostStartHook WatchList WatchListClient
`);

const REMOVED_PLUGINS = ['JobValidation', 'PodGroupWorkloadExists'];
const REMOVED_VERSIONS =
  /^(certificates\.k8s\.io\/v1alpha1|(networking|resource|storage)\.k8s\.io\/v1beta1)(\/|=|$)/;

/** Returns the value's replacement, or undefined if it is no longer needed. */
type Translate = (value: string) => string | undefined;

const withoutPlugins: Translate = (name) => (REMOVED_PLUGINS.includes(name) ? undefined : name);
const withoutOldRelease: Translate = (version) => (/^(kube=)?1\.36$/.test(version) ? undefined : version);

const BY_FLAG: ReadonlyMap<string, Translate> = new Map([
  ['feature-gates', currentGate],
  ['runtime-config', currentApiVersion],
  ['enable-admission-plugins', withoutPlugins],
  ['disable-admission-plugins', withoutPlugins],
  ['emulated-version', withoutOldRelease],
  ['min-compatibility-version', withoutOldRelease],
]);

/** Translates the comma-separated values of a flag, and calls `warn` for each one that changes. */
export function currentValues(
  flag: string,
  values: readonly string[],
  warn?: (message: string) => void,
): string[] {
  const translate = BY_FLAG.get(flag);
  if (translate === undefined) return [...values];

  return values.flatMap((value) => {
    const now = translate(value.trim());
    if (now === value.trim()) return value;

    const outcome = now === undefined ? 'is ignored' : `is replaced by ${now}`;
    warn?.(`--${flag}: ${value} is from an earlier version of Kubernetes, and ${outcome}`);
    return now ?? [];
  });
}

function currentGate(setting: string): string | undefined {
  const [name = '', text = ''] = setting.replace(/^kube:/, '').split(/\s*=\s*/);
  const isOn = parseGoBoolean(text);
  if (isOn === undefined) return setting;
  if (name === 'GangScheduling' && isOn) return 'GenericWorkload=true';

  const isOverruled = LOCKED_GATES.has(name) && KNOWN_FEATURES[name as Feature].isDefault !== isOn;
  return REMOVED_GATES.has(name) || isOverruled ? undefined : setting;
}

/** The kinds of the other removed versions are all served in v1, which is always on. */
function currentApiVersion(setting: string): string | undefined {
  if (REMOVED_VERSIONS.test(setting)) return undefined;
  return setting.replace(/^scheduling\.k8s\.io\/v1alpha2/, 'scheduling.k8s.io/v1beta1');
}
