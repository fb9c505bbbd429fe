/**
 * Validates objects, with one function for each kind, and with upstream's field paths and messages (`pkg/apis/<group>/validation`). Runs
 * after defaulting and strategies.
 * Invariants
 *   VAL-1  validation never changes the object
 */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import { type FieldError, required } from '../field-errors.ts';
import type { ValidationOptions, WithRules } from '../kind-rules.ts';
import { validateControllerRevision } from '../kinds/apps/controller-revision.ts';
import { validateDaemonSet } from '../kinds/apps/daemon-set.ts';
import { validateDeployment } from '../kinds/apps/deployment.ts';
import { validateReplicaSet } from '../kinds/apps/replica-set/index.ts';
import { validateStatefulSet } from '../kinds/apps/stateful-set.ts';
import { validateHorizontalPodAutoscaler } from '../kinds/autoscaling/horizontal-pod-autoscaler/validation.ts';
import { CRON_JOB_NAME_MAX, validateCronJob } from '../kinds/batch/cron-job.ts';
import { validateJob } from '../kinds/batch/job/validation.ts';
import { validateCertificateSigningRequest } from '../kinds/certificates/certificate-signing-request/validation.ts';
import { validateClusterTrustBundle } from '../kinds/certificates/cluster-trust-bundle/index.ts';
import { validatePodCertificateRequest } from '../kinds/certificates/pod-certificate-request/validation.ts';
import { validateLeaseCandidate } from '../kinds/coordination/lease-candidate.ts';
import { validateLease } from '../kinds/coordination/lease.ts';
import { validateConfigMap } from '../kinds/core/config-map.ts';
import { validateEndpoints } from '../kinds/core/endpoints.ts';
import { validateEvent } from '../kinds/core/event/index.ts';
import { validateLimitRange } from '../kinds/core/limit-range.ts';
import { validateNamespace } from '../kinds/core/namespace/index.ts';
import { validateNode } from '../kinds/core/node/index.ts';
import { validatePersistentVolumeClaim } from '../kinds/core/persistent-volume-claim/validation.ts';
import { validatePersistentVolume } from '../kinds/core/persistent-volume/validation.ts';
import { validatePodTemplate } from '../kinds/core/pod-template.ts';
import { validatePod } from '../kinds/core/pod/validation.ts';
import { validateReplicationController } from '../kinds/core/replication-controller/index.ts';
import { validateResourceQuota } from '../kinds/core/resource-quota.ts';
import { validateSecret } from '../kinds/core/secret/index.ts';
import { validateService } from '../kinds/core/service/validation.ts';
import { validateEndpointSlice } from '../kinds/discovery/endpoint-slice.ts';
import { validateFlowSchema } from '../kinds/flowcontrol/flow-schema.ts';
import { validatePriorityLevel } from '../kinds/flowcontrol/priority-level-configuration.ts';
import { validateIngressClass } from '../kinds/networking/ingress-class.ts';
import { validateIngress } from '../kinds/networking/ingress.ts';
import { validateIpAddress } from '../kinds/networking/ip-address.ts';
import { validateNetworkPolicy } from '../kinds/networking/network-policy.ts';
import { validateServiceCidr } from '../kinds/networking/service-cidr.ts';
import { validateRuntimeClass } from '../kinds/node/runtime-class.ts';
import { validatePodDisruptionBudget } from '../kinds/policy/pod-disruption-budget.ts';
import { validateClusterRoleBinding } from '../kinds/rbac/cluster-role-binding.ts';
import { validateClusterRole } from '../kinds/rbac/cluster-role.ts';
import { validateRoleBinding } from '../kinds/rbac/role-binding.ts';
import { validateRole } from '../kinds/rbac/role.ts';
import { validateDeviceClass } from '../kinds/resource/device-class.ts';
import { validateDeviceTaintRule } from '../kinds/resource/device-taint-rule.ts';
import { validateResourceClaimTemplate } from '../kinds/resource/resource-claim-template.ts';
import { validateResourceClaim } from '../kinds/resource/resource-claim/index.ts';
import { validatePoolStatusRequest } from '../kinds/resource/resource-pool-status-request.ts';
import { validateResourceSlice } from '../kinds/resource/resource-slice/validation.ts';
import { validatePodGroup } from '../kinds/scheduling/pod-group.ts';
import { validatePriorityClass } from '../kinds/scheduling/priority-class.ts';
import { validateWorkload } from '../kinds/scheduling/workload.ts';
import type { Errors } from '../kinds/shared/checks.ts';
import {
  type NameCheck,
  validateObjectMeta,
  validateObjectMetaUpdate,
  validateResourceVersionGiven,
} from '../kinds/shared/metadata.ts';
import { validateCsiDriver } from '../kinds/storage/csi-driver.ts';
import { validateCsiNode } from '../kinds/storage/csi-node.ts';
import { validateCsiStorageCapacity } from '../kinds/storage/csi-storage-capacity.ts';
import { validateStorageClass } from '../kinds/storage/storage-class.ts';
import { validateVolumeAttachment } from '../kinds/storage/volume-attachment.ts';
import { validateVolumeAttributesClass } from '../kinds/storage/volume-attributes-class.ts';
import { validateStorageVersionMigration } from '../kinds/storagemigration/storage-version-migration.ts';
import type { KubeObject } from '../meta.ts';
import {
  configMapKeyErrors,
  dns1035LabelErrors,
  dns1123LabelErrors,
  dns1123SubdomainErrors,
  pathSegmentErrors,
} from '../names.ts';
import { allowsUnconditionalUpdate } from '../strategies/update-rules.ts';
import { validateStatus } from './status/index.ts';

export { cronError } from '../kinds/batch/cron-job.ts';
export { validateBinding } from '../kinds/core/binding.ts';

type Validate = (object: never, old?: never, subresource?: string, options?: ValidationOptions) => Errors;

const VALIDATORS: Readonly<Record<string, Validate>> = {
  configmaps: validateConfigMap,
  endpoints: validateEndpoints,
  events: validateEvent,
  limitranges: validateLimitRange,
  namespaces: validateNamespace,
  nodes: validateNode,
  persistentvolumeclaims: validatePersistentVolumeClaim,
  persistentvolumes: validatePersistentVolume,
  pods: validatePod,
  podtemplates: validatePodTemplate,
  replicationcontrollers: validateReplicationController,
  resourcequotas: validateResourceQuota,
  secrets: validateSecret,
  services: validateService,
  'controllerrevisions.apps': validateControllerRevision,
  'daemonsets.apps': validateDaemonSet,
  'deployments.apps': validateDeployment,
  'replicasets.apps': validateReplicaSet,
  'statefulsets.apps': validateStatefulSet,
  'horizontalpodautoscalers.autoscaling': validateHorizontalPodAutoscaler,
  'cronjobs.batch': validateCronJob,
  'jobs.batch': validateJob,
  'certificatesigningrequests.certificates.k8s.io': validateCertificateSigningRequest,
  'clustertrustbundles.certificates.k8s.io': validateClusterTrustBundle,
  'podcertificaterequests.certificates.k8s.io': validatePodCertificateRequest,
  'leasecandidates.coordination.k8s.io': validateLeaseCandidate,
  'leases.coordination.k8s.io': validateLease,
  'endpointslices.discovery.k8s.io': validateEndpointSlice,
  'flowschemas.flowcontrol.apiserver.k8s.io': validateFlowSchema,
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': validatePriorityLevel,
  'ipaddresses.networking.k8s.io': validateIpAddress,
  'servicecidrs.networking.k8s.io': validateServiceCidr,
  'ingressclasses.networking.k8s.io': validateIngressClass,
  'ingresses.networking.k8s.io': validateIngress,
  'networkpolicies.networking.k8s.io': validateNetworkPolicy,
  'runtimeclasses.node.k8s.io': validateRuntimeClass,
  'poddisruptionbudgets.policy': validatePodDisruptionBudget,
  'clusterrolebindings.rbac.authorization.k8s.io': validateClusterRoleBinding,
  'clusterroles.rbac.authorization.k8s.io': validateClusterRole,
  'rolebindings.rbac.authorization.k8s.io': validateRoleBinding,
  'roles.rbac.authorization.k8s.io': validateRole,
  'podgroups.scheduling.k8s.io': validatePodGroup,
  'priorityclasses.scheduling.k8s.io': validatePriorityClass,
  'workloads.scheduling.k8s.io': validateWorkload,
  'storageversionmigrations.storagemigration.k8s.io': validateStorageVersionMigration,
  'storageclasses.storage.k8s.io': validateStorageClass,
  'csidrivers.storage.k8s.io': validateCsiDriver,
  'csinodes.storage.k8s.io': validateCsiNode,
  'csistoragecapacities.storage.k8s.io': validateCsiStorageCapacity,
  'volumeattachments.storage.k8s.io': validateVolumeAttachment,
  'volumeattributesclasses.storage.k8s.io': validateVolumeAttributesClass,
  'deviceclasses.resource.k8s.io': validateDeviceClass,
  'devicetaintrules.resource.k8s.io': validateDeviceTaintRule,
  'resourceclaims.resource.k8s.io': validateResourceClaim,
  'resourceclaimtemplates.resource.k8s.io': validateResourceClaimTemplate,
  'resourceslices.resource.k8s.io': validateResourceSlice,
  'resourcepoolstatusrequests.resource.k8s.io': validatePoolStatusRequest,
};

const NAME_CHECKS: Readonly<Record<string, NameCheck>> = {
  namespaces: dns1123LabelErrors,
  services: dns1123LabelErrors,
  'statefulsets.apps': dns1123LabelErrors,
  'cronjobs.batch': (name) =>
    name.length > CRON_JOB_NAME_MAX
      ? [...dns1123SubdomainErrors(name), `must be no more than ${CRON_JOB_NAME_MAX} characters`]
      : dns1123SubdomainErrors(name),
  'clusterrolebindings.rbac.authorization.k8s.io': pathSegmentErrors,
  'clusterroles.rbac.authorization.k8s.io': pathSegmentErrors,
  'rolebindings.rbac.authorization.k8s.io': pathSegmentErrors,
  'roles.rbac.authorization.k8s.io': pathSegmentErrors,
  'ipaddresses.networking.k8s.io': pathSegmentErrors,
  'leasecandidates.coordination.k8s.io': configMapKeyErrors,
  // Depends on the signer: see `validateClusterTrustBundle`.
  'clustertrustbundles.certificates.k8s.io': pathSegmentErrors,
};

/** Kinds outside of upstream's core, whose finalizers are checked as those of custom resources. */
const EXTENSION_GROUP = /\.(admissionregistration|apiextensions|apiregistration)\.k8s\.io$/;

const NO_OPTIONS: ValidationOptions = {};

interface ValidatedResource extends NamedResource, WithRules {
  readonly namespaced: boolean;
}

/**
 * Returns all errors of `object`, or none if it may be stored. `old` is the object that it replaces, and `subresource` the endpoint if it
 * is not the object itself.
 */
export function validate(
  rt: ValidatedResource,
  object: KubeObject,
  old?: KubeObject,
  subresource?: string,
  options = NO_OPTIONS,
): FieldError[] {
  const resource = qualifiedResource(rt);
  const ofKind =
    rt.rules?.validate?.(object, old, subresource, options) ??
    validateKind(resource, object, { old, subresource, options });
  return [...validateMeta(rt, object, old, options), ...ofKind];
}

function* validateMeta(
  rt: ValidatedResource,
  object: KubeObject,
  old: KubeObject | undefined,
  options: ValidationOptions,
): Errors {
  const resource = qualifiedResource(rt);
  const nameErrors =
    resource === 'services' && options.strictServiceNames === true
      ? dns1035LabelErrors
      : (NAME_CHECKS[resource] ?? dns1123SubdomainErrors);
  const acceptsAnyFinalizer = rt.rules !== undefined || EXTENSION_GROUP.test(resource);
  if (old === undefined) {
    const { namespaced } = rt;
    yield* validateObjectMeta(object.metadata, { namespaced, nameErrors, acceptsAnyFinalizer });
    return;
  }
  yield* validateObjectMetaUpdate(object.metadata, old.metadata, { acceptsAnyFinalizer });
  if (!allowsUnconditionalUpdate(rt)) yield* validateResourceVersionGiven(object.metadata);
}

/** Kinds whose own function also knows what may be written through a subresource. */
const HAS_STATUS_RULES =
  /^(nodes$|(certificatesigningrequests|podcertificaterequests|resourceclaims|devicetaintrules|resourcepoolstatusrequests)\.)/;

/** Kinds that need a `spec`. Without one, the fields are not checked. */
const NEEDS_SPEC =
  /^(deployments|replicasets|statefulsets|daemonsets|jobs|cronjobs|horizontalpodautoscalers|certificatesigningrequests)\./;

function* validateKind(
  resource: string,
  object: KubeObject,
  {
    old,
    subresource,
    options,
  }: {
    readonly old: KubeObject | undefined;
    readonly subresource: string | undefined;
    readonly options: ValidationOptions;
  },
): Errors {
  if (NEEDS_SPEC.test(resource) && (object as KubeObject & { spec?: unknown }).spec === undefined) {
    yield required('spec');
    return;
  }
  const isReport = subresource === 'status' || subresource === 'approval';
  if (isReport && old !== undefined && !HAS_STATUS_RULES.test(resource)) {
    yield* validateStatus(resource, object, old);
    return;
  }
  // The key has selected the function for exactly this kind.
  yield* VALIDATORS[resource]?.(object as never, old as never, subresource, options) ?? [];
}
