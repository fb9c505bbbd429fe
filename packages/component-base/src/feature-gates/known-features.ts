import { ACCEPTED_FEATURES } from './accepted-features.ts';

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

const STATES = {
  alpha: { stage: 'ALPHA', isDefault: false, isLocked: false },
  beta: { stage: 'BETA', isDefault: true, isLocked: false },
  betaOff: { stage: 'BETA', isDefault: false, isLocked: false },
  stable: { stage: '', isDefault: true, isLocked: false },
  locked: { stage: '', isDefault: true, isLocked: true },
  deprecated: { stage: 'DEPRECATED', isDefault: true, isLocked: false },
  deprecatedOff: { stage: 'DEPRECATED', isDefault: false, isLocked: false },
  deprecatedLocked: { stage: 'DEPRECATED', isDefault: true, isLocked: true },
  deprecatedLockedOff: { stage: 'DEPRECATED', isDefault: false, isLocked: true },
} as const;
type State = keyof typeof STATES;

/** The feature gates that have an effect in kubelab. `npm run tidy` compares this list with the gates that the code checks. */
const EFFECTS = {
  AllowInsecureKubeletCertificateSigningRequests: [
    'deprecatedOff',
    'kubelet certificate requests for other names',
  ],
  ClusterTrustBundle: ['betaOff', 'ClusterTrustBundleAttest admission'],
  ClusterTrustBundleProjection: ['betaOff', '`clusterTrustBundle` in projected volumes'],
  ComponentFlagz: ['beta', '`/flagz` on API servers'],
  ComponentStatusz: ['beta', '`/statusz` on API servers'],
  ConstrainedImpersonation: ['beta', 'impersonation limited to certain requests'],
  ContainerRestartRules: ['beta', '`restartPolicyRules` in containers'],
  ContainerStopSignals: ['alpha', '`stopSignal` in container lifecycles'],
  CPUManagerPolicyAlphaOptions: ['alpha', 'alpha `--cpu-manager-policy-options`'],
  DeploymentReplicaSetTerminatingReplicas: [
    'beta',
    '`terminatingReplicas` in Deployment and ReplicaSet status',
  ],
  DRAConsumableCapacity: ['beta', "sharing a device's capacity between claims"],
  DRADeviceBindingConditions: [
    'beta',
    '`bindingConditions`, `bindingFailureConditions` and `bindsToNode` in devices',
  ],
  DRADeviceTaintRules: ['betaOff', 'DeviceTaintRules in scheduling and eviction'],
  DRADeviceTaints: ['beta', 'device `taints` and eviction from tainted devices'],
  DRAExtendedResource: ['beta', '`extendedResourceName` in DeviceClasses'],
  DRAListTypeAttributes: ['alpha', 'list-valued device attributes'],
  DRANodeAllocatableResources: ['alpha', '`nodeAllocatableResourceMappings` in devices'],
  DRAPartitionableDevices: ['beta', 'shared counters and per-device node selection in ResourceSlices'],
  DRAResourceClaimDeviceStatus: ['beta', '`devices` in ResourceClaim status'],
  DRAResourceClaimGranularStatusAuthorization: [
    'beta',
    'separate permissions for parts of ResourceClaim status',
  ],
  EnvFiles: ['beta', '`fileKeyRef` in environment variables'],
  GangScheduling: ['alpha', 'all-or-nothing scheduling of PodGroups'],
  GenericWorkload: ['alpha', 'admission checks and a protection finalizer for PodGroups'],
  HostnameOverride: ['beta', '`hostnameOverride` in pods'],
  HPAConfigurableTolerance: ['beta', '`tolerance` in autoscalers'],
  HPAScaleToZero: ['alpha', '`minReplicas: 0` with object or external metrics'],
  KubeletEnsureSecretPulledImages: [
    'beta',
    'checking pull credentials for images that are already on a node',
  ],
  MatchLabelKeysInPodTopologySpread: ['beta', '`matchLabelKeys` in topology spread constraints'],
  MaxUnavailableStatefulSet: ['betaOff', '`maxUnavailable` in StatefulSets'],
  MutatingAdmissionPolicy: ['stable', 'the admission plugin and its resources'],
  PodCertificateRequest: ['betaOff', '`podCertificate` in projected volumes'],
  PodLevelResources: ['beta', 'pod-level `resources`'],
  PodTopologyLabelsAdmission: ['beta', 'PodTopologyLabels admission'],
  RelaxedServiceNameValidation: ['beta', 'Service names that start with a digit'],
  ServiceAccountNodeAudienceRestriction: [
    'beta',
    "limiting kubelets' token requests to their pods' audiences",
  ],
  StorageVersionMigrator: ['betaOff', 'the `storagemigration.k8s.io` controller'],
  WatchList: ['beta', 'streaming lists (`sendInitialEvents`)'],
} as const satisfies Readonly<Record<string, readonly [state: State, switches: string]>>;

export type Feature =
  | keyof typeof EFFECTS
  | (typeof ACCEPTED_FEATURES)[keyof typeof ACCEPTED_FEATURES][number];

const withoutEffect = Object.entries(ACCEPTED_FEATURES).flatMap(([state, names]) =>
  names.map((name) => [name, [state as State, undefined]] as const),
);

/** The feature gates of Kubernetes 1.36 in alphabetical order, with their stage, their default and their effect in kubelab. */
export const KNOWN_FEATURES = Object.fromEntries(
  [...Object.entries(EFFECTS), ...withoutEffect]
    .toSorted(([a], [b]) => (a.toLowerCase() < b.toLowerCase() ? -1 : 1))
    .map(([name, [state, switches]]): [string, FeatureSpec] => [name, { ...STATES[state], switches }]),
) as Readonly<Record<Feature, FeatureSpec>>;
