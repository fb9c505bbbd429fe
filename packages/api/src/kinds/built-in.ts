/**
 * The list of the built-in kinds. `index.ts` fails to compile if a kind is missing here or has the wrong
 * rules.
 */
export {
  mutatingPolicyRules as MutatingAdmissionPolicy,
  validatingPolicyRules as ValidatingAdmissionPolicy,
} from './admissionregistration/policies.ts';
export {
  policyBindingRules as MutatingAdmissionPolicyBinding,
  policyBindingRules as ValidatingAdmissionPolicyBinding,
} from './admissionregistration/policy-binding.ts';
export {
  mutatingWebhookRules as MutatingWebhookConfiguration,
  validatingWebhookRules as ValidatingWebhookConfiguration,
} from './admissionregistration/webhooks.ts';
export { customResourceDefinitionRules as CustomResourceDefinition } from './apiextensions/custom-resource-definition.ts';
export { apiServiceRules as APIService } from './apiregistration/api-service.ts';
export { controllerRevisionRules as ControllerRevision } from './apps/controller-revision.ts';
export { daemonSetRules as DaemonSet } from './apps/daemon-set.ts';
export { deploymentRules as Deployment } from './apps/deployment.ts';
export { replicaSetRules as ReplicaSet } from './apps/replica-set/index.ts';
export { statefulSetRules as StatefulSet } from './apps/stateful-set.ts';
export { horizontalPodAutoscalerRules as HorizontalPodAutoscaler } from './autoscaling/horizontal-pod-autoscaler/index.ts';
export { cronJobRules as CronJob } from './batch/cron-job.ts';
export { jobRules as Job } from './batch/job/index.ts';
export { certificateSigningRequestRules as CertificateSigningRequest } from './certificates/certificate-signing-request/index.ts';
export { clusterTrustBundleRules as ClusterTrustBundle } from './certificates/cluster-trust-bundle.ts';
export { podCertificateRequestRules as PodCertificateRequest } from './certificates/pod-certificate-request/index.ts';
export { leaseCandidateRules as LeaseCandidate } from './coordination/lease-candidate.ts';
export { leaseRules as Lease } from './coordination/lease.ts';
export { componentStatusRules as ComponentStatus } from './core/component-status.ts';
export { configMapRules as ConfigMap } from './core/config-map.ts';
export { endpointsRules as Endpoints } from './core/endpoints.ts';
export { eventRules as Event } from './core/event/index.ts';
export { limitRangeRules as LimitRange } from './core/limit-range.ts';
export { namespaceRules as Namespace } from './core/namespace/index.ts';
export { nodeRules as Node } from './core/node/index.ts';
export { persistentVolumeClaimRules as PersistentVolumeClaim } from './core/persistent-volume-claim/index.ts';
export { persistentVolumeRules as PersistentVolume } from './core/persistent-volume/index.ts';
export { podTemplateRules as PodTemplate } from './core/pod-template.ts';
export { podRules as Pod } from './core/pod/index.ts';
export { replicationControllerRules as ReplicationController } from './core/replication-controller.ts';
export { resourceQuotaRules as ResourceQuota } from './core/resource-quota.ts';
export { secretRules as Secret } from './core/secret/index.ts';
export { serviceAccountRules as ServiceAccount } from './core/service-account.ts';
export { serviceRules as Service } from './core/service/index.ts';
export { endpointSliceRules as EndpointSlice } from './discovery/endpoint-slice.ts';
export { newEventRules as EventsV1Event } from './events/event/index.ts';
export { flowSchemaRules as FlowSchema } from './flowcontrol/flow-schema.ts';
export { priorityLevelRules as PriorityLevelConfiguration } from './flowcontrol/priority-level-configuration.ts';
export { storageVersionRules as StorageVersion } from './internal/storage-version.ts';
export { ingressClassRules as IngressClass } from './networking/ingress-class.ts';
export { ingressRules as Ingress } from './networking/ingress.ts';
export { ipAddressRules as IPAddress } from './networking/ip-address.ts';
export { networkPolicyRules as NetworkPolicy } from './networking/network-policy.ts';
export { serviceCidrRules as ServiceCIDR } from './networking/service-cidr.ts';
export { runtimeClassRules as RuntimeClass } from './node/runtime-class.ts';
export { podDisruptionBudgetRules as PodDisruptionBudget } from './policy/pod-disruption-budget.ts';
export { clusterRoleRules as ClusterRole } from './rbac/cluster-role.ts';
export {
  clusterRoleBindingRules as ClusterRoleBinding,
  roleBindingRules as RoleBinding,
} from './rbac/role-binding.ts';
export { roleRules as Role } from './rbac/role.ts';
export { deviceClassRules as DeviceClass } from './resource/device-class.ts';
export { deviceTaintRuleRules as DeviceTaintRule } from './resource/device-taint-rule.ts';
export { resourceClaimTemplateRules as ResourceClaimTemplate } from './resource/resource-claim-template.ts';
export { resourceClaimRules as ResourceClaim } from './resource/resource-claim/index.ts';
export { resourcePoolStatusRequestRules as ResourcePoolStatusRequest } from './resource/resource-pool-status-request.ts';
export { resourceSliceRules as ResourceSlice } from './resource/resource-slice/index.ts';
export { podGroupRules as PodGroup } from './scheduling/pod-group.ts';
export { priorityClassRules as PriorityClass } from './scheduling/priority-class.ts';
export { workloadRules as Workload } from './scheduling/workload.ts';
export {
  notStored as Binding,
  notStored as LocalSubjectAccessReview,
  notStored as SelfSubjectAccessReview,
  notStored as SelfSubjectReview,
  notStored as SelfSubjectRulesReview,
  notStored as SubjectAccessReview,
  notStored as TokenReview,
} from './shared/not-stored.ts';
export {
  unimplemented as CompositePodGroup,
  unimplemented as EvictionRequest,
  unimplemented as LifecycleV1alpha1Eviction,
} from './shared/unimplemented.ts';
export { csiDriverRules as CSIDriver } from './storage/csi-driver.ts';
export { csiNodeRules as CSINode } from './storage/csi-node.ts';
export { csiStorageCapacityRules as CSIStorageCapacity } from './storage/csi-storage-capacity.ts';
export { storageClassRules as StorageClass } from './storage/storage-class.ts';
export { volumeAttachmentRules as VolumeAttachment } from './storage/volume-attachment.ts';
export { volumeAttributesClassRules as VolumeAttributesClass } from './storage/volume-attributes-class.ts';
export { storageVersionMigrationRules as StorageVersionMigration } from './storagemigration/storage-version-migration.ts';
