/**
 * Fields that upstream always serializes, even when they are empty: non-pointer structs, and lists without `omitempty`. A manager that
 * fills such a field owns its contents, but not the field itself.
 */
import type { Definition } from '../schema/index.ts';

/** Upstream always serializes these fields. The exceptions are the types in `POINTERS`, which declare them as Go pointers. */
const EVERYWHERE: ReadonlySet<string> = new Set(['metadata', 'spec', 'status']);
const POINTERS: ReadonlySet<string> = new Set(['CustomResourceSubresources', 'ResourcePoolStatusRequest']);

const MORE: Readonly<Record<string, readonly string[]>> = {
  APIGroup: ['preferredVersion'],
  AllocatedDeviceStatus: ['conditions'],
  AllocationResult: ['devices'],
  AutoscalingV1HorizontalPodAutoscalerSpec: ['scaleTargetRef'],
  Binding: ['target'],
  CSINodeSpec: ['drivers'],
  ClusterRoleBinding: ['roleRef'],
  Container: ['resources'],
  ContainerResourceMetricSource: ['target'],
  ContainerResourceMetricStatus: ['current'],
  ContainerStatus: ['lastState', 'state'],
  CronJobSpec: ['jobTemplate'],
  CustomResourceDefinitionSpec: ['names'],
  CustomResourceDefinitionStatus: ['acceptedNames', 'conditions'],
  DaemonSetSpec: ['template', 'updateStrategy'],
  DeploymentSpec: ['strategy', 'template'],
  DeviceTaintRuleSpec: ['taint'],
  Endpoint: ['addresses', 'conditions'],
  EphemeralContainer: ['resources'],
  Event: ['involvedObject', 'source'],
  EventsV1Event: ['deprecatedSource', 'regarding'],
  ExternalMetricSource: ['metric', 'target'],
  ExternalMetricStatus: ['current', 'metric'],
  FlowSchemaSpec: ['priorityLevelConfiguration'],
  HTTPIngressPath: ['backend'],
  HorizontalPodAutoscalerSpec: ['scaleTargetRef'],
  IngressServiceBackend: ['port'],
  IngressStatus: ['loadBalancer'],
  JobSpec: ['template'],
  LimitedPriorityLevelConfiguration: ['limitResponse'],
  MutatingWebhook: ['clientConfig'],
  NetworkPolicySpec: ['podSelector'],
  NodeDaemonEndpoints: ['kubeletEndpoint'],
  NodeStatus: ['daemonEndpoints', 'nodeInfo'],
  NonResourcePolicyRule: ['nonResourceURLs', 'verbs'],
  ObjectMetricSource: ['describedObject', 'metric', 'target'],
  ObjectMetricStatus: ['current', 'describedObject', 'metric'],
  PersistentVolumeClaimSpec: ['resources'],
  PodFailurePolicyOnExitCodesRequirement: ['values'],
  PodSpec: ['containers'],
  PodTemplate: ['template'],
  PodsMetricSource: ['metric', 'target'],
  PodsMetricStatus: ['current', 'metric'],
  PreferredSchedulingTerm: ['preference'],
  ReplicaSetSpec: ['template'],
  ResourceClaimSpec: ['devices'],
  ResourceMetricSource: ['target'],
  ResourceMetricStatus: ['current'],
  ResourcePolicyRule: ['apiGroups', 'namespaces', 'resources', 'verbs'],
  ResourceSliceSpec: ['pool'],
  ResourceV1alpha3DeviceTaintRuleSpec: ['taint'],
  ResourceV1beta1AllocatedDeviceStatus: ['conditions'],
  ResourceV1beta1AllocationResult: ['devices'],
  ResourceV1beta1ResourceClaimSpec: ['devices'],
  ResourceV1beta1ResourceSliceSpec: ['pool'],
  ResourceV1beta2AllocatedDeviceStatus: ['conditions'],
  ResourceV1beta2AllocationResult: ['devices'],
  ResourceV1beta2ResourceClaimSpec: ['devices'],
  ResourceV1beta2ResourceSliceSpec: ['pool'],
  RoleBinding: ['roleRef'],
  SelfSubjectReviewStatus: ['userInfo'],
  ServiceStatus: ['loadBalancer'],
  StatefulSetSpec: ['template', 'updateStrategy'],
  StorageVersionMigrationSpec: ['resource'],
  TokenReviewStatus: ['user'],
  ValidatingWebhook: ['clientConfig'],
  VolumeAttachmentSpec: ['source'],
  WeightedPodAffinityTerm: ['podAffinityTerm'],
};

const sets = new Map(Object.entries(MORE).map(([definition, fields]) => [definition, new Set(fields)]));

/** Reports whether upstream serializes this field even when it is empty. In a custom resource, that is only true of `metadata`. */
export function isAlwaysPresent({ name, conform }: Definition, field: string): boolean {
  if (conform !== undefined) return field === 'metadata';
  return (EVERYWHERE.has(field) && !POINTERS.has(name)) || sets.get(name)?.has(field) === true;
}
