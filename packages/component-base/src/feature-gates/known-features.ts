import { ACCEPTED_FEATURES } from './accepted-features.ts';

/** Where a feature is on its way into Kubernetes. */
export type Stage = 'ALPHA' | 'BETA' | '' | 'DEPRECATED';

export interface FeatureSpec {
  readonly isDefault: boolean;
  /** Empty: here to stay. */
  readonly stage: Stage;
  /** The gate cannot be changed any more. */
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

/** The feature gates that have an effect in kubelab. `npm run tidy` compares them with the gates that the code asks for. */
const EFFECTS = {
  AllowInsecureKubeletCertificateSigningRequests: [
    'deprecatedOff',
    'certificate requests of kubelets for other names than their own',
  ],
  ClusterTrustBundle: ['betaOff', 'the admission plugin ClusterTrustBundleAttest'],
  ClusterTrustBundleProjection: ['betaOff', 'the field `clusterTrustBundle` of projected volumes'],
  ComponentFlagz: ['beta', '`/flagz` of API servers'],
  ComponentStatusz: ['beta', '`/statusz` of API servers'],
  ConstrainedImpersonation: ['beta', 'permissions to impersonate a user for certain requests only'],
  ContainerRestartRules: ['beta', 'the field `restartPolicyRules` of containers'],
  ContainerStopSignals: ['alpha', "the field `stopSignal` of containers' lifecycles"],
  CPUManagerPolicyAlphaOptions: ['alpha', 'the alpha options of `--cpu-manager-policy-options`'],
  DeploymentReplicaSetTerminatingReplicas: [
    'beta',
    'the field `terminatingReplicas` in the status of Deployments and ReplicaSets',
  ],
  DRAConsumableCapacity: ['beta', 'the fields by which several claims share the capacity of one device'],
  DRADeviceBindingConditions: [
    'beta',
    'the fields `bindingConditions`, `bindingFailureConditions` and `bindsToNode` of devices',
  ],
  DRADeviceTaintRules: ['betaOff', 'the scheduler and the eviction of pods follow DeviceTaintRules'],
  DRADeviceTaints: [
    'beta',
    'the field `taints` of devices, and the controller that evicts pods from tainted devices',
  ],
  DRAExtendedResource: ['beta', 'the field `extendedResourceName` of DeviceClasses'],
  DRAListTypeAttributes: ['alpha', 'attributes of devices may be lists'],
  DRANodeAllocatableResources: ['alpha', 'the field `nodeAllocatableResourceMappings` of devices'],
  DRAPartitionableDevices: [
    'beta',
    'shared counters of ResourceSlices, and the choice of nodes for single devices',
  ],
  DRAResourceClaimDeviceStatus: ['beta', 'the field `devices` in the status of ResourceClaims'],
  DRAResourceClaimGranularStatusAuthorization: [
    'beta',
    'parts of the status of ResourceClaims need permissions of their own',
  ],
  EnvFiles: ['beta', 'the field `fileKeyRef` of environment variables'],
  GangScheduling: ['alpha', 'the scheduler places the pods of a PodGroup together or not at all'],
  GenericWorkload: ['alpha', 'the admission plugins and the protection finalizer of PodGroups'],
  HostnameOverride: ['beta', 'the field `hostnameOverride` of pods'],
  HPAConfigurableTolerance: ['beta', 'the field `tolerance` of autoscalers'],
  HPAScaleToZero: ['alpha', 'autoscalers with an object or external metric may have `minReplicas: 0`'],
  MatchLabelKeysInPodTopologySpread: ['beta', 'the field `matchLabelKeys` of topology spread constraints'],
  MaxUnavailableStatefulSet: ['betaOff', 'the field `maxUnavailable` of StatefulSets'],
  MutatingAdmissionPolicy: ['stable', 'the admission plugin and its resources'],
  PodCertificateRequest: ['betaOff', 'the field `podCertificate` of projected volumes'],
  PodLevelResources: ['beta', 'the field `resources` of whole pods'],
  PodTopologyLabelsAdmission: ['beta', 'the admission plugin PodTopologyLabels'],
  RelaxedServiceNameValidation: ['beta', "Services' names may begin with a digit"],
  ServiceAccountNodeAudienceRestriction: [
    'beta',
    'kubelets only get tokens for audiences that a pod on their node names',
  ],
  StorageVersionMigrator: [
    'betaOff',
    'the controller that writes the objects of a resource again (`storagemigration.k8s.io`)',
  ],
  WatchList: ['beta', 'watches may begin with the existing objects (`sendInitialEvents`)'],
} as const satisfies Readonly<Record<string, readonly [state: State, switches: string]>>;

export type Feature =
  | keyof typeof EFFECTS
  | (typeof ACCEPTED_FEATURES)[keyof typeof ACCEPTED_FEATURES][number];

const withoutEffect = Object.entries(ACCEPTED_FEATURES).flatMap(([state, names]) =>
  names.map((name) => [name, [state as State, undefined]] as const),
);

/** The feature gates of Kubernetes 1.36 in the order of the alphabet, with their stage, their default and their effect in kubelab. */
export const KNOWN_FEATURES = Object.fromEntries(
  [...Object.entries(EFFECTS), ...withoutEffect]
    .toSorted(([a], [b]) => (a.toLowerCase() < b.toLowerCase() ? -1 : 1))
    .map(([name, [state, switches]]): [string, FeatureSpec] => [name, { ...STATES[state], switches }]),
) as Readonly<Record<Feature, FeatureSpec>>;
