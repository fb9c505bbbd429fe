/**
 * Fills in default values before an object is admitted, with one function for each kind. The values are upstream's
 * (`pkg/apis/<group>/<version>/defaults.go`).
 * Invariants
 *   DEF-1  defaulting twice gives what defaulting once gives
 */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type { WithRules } from '../kind-rules.ts';
import { defaultMutatingWebhooks } from '../kinds/admissionregistration/mutating-webhook-configuration.ts';
import { defaultPolicy, defaultPolicyBinding } from '../kinds/admissionregistration/policies.ts';
import { defaultValidatingWebhooks } from '../kinds/admissionregistration/validating-webhook-configuration.ts';
import { defaultDaemonSet } from '../kinds/apps/daemon-set.ts';
import { defaultDeployment } from '../kinds/apps/deployment.ts';
import { defaultReplicaSet } from '../kinds/apps/replica-set/index.ts';
import { defaultStatefulSet } from '../kinds/apps/stateful-set.ts';
import { defaultHorizontalPodAutoscaler } from '../kinds/autoscaling/horizontal-pod-autoscaler/index.ts';
import { defaultCronJob } from '../kinds/batch/cron-job.ts';
import { defaultJob } from '../kinds/batch/job/index.ts';
import { defaultConfigMap } from '../kinds/core/config-map.ts';
import { defaultEndpoints } from '../kinds/core/endpoints.ts';
import { defaultLimitRange } from '../kinds/core/limit-range.ts';
import { defaultNamespace } from '../kinds/core/namespace/index.ts';
import { defaultNode } from '../kinds/core/node/index.ts';
import { defaultStandaloneClaim } from '../kinds/core/persistent-volume-claim/index.ts';
import { defaultPersistentVolume } from '../kinds/core/persistent-volume/index.ts';
import { defaultPodTemplateKind } from '../kinds/core/pod-template.ts';
import { defaultPod } from '../kinds/core/pod/defaults.ts';
import { defaultReplicationController } from '../kinds/core/replication-controller/index.ts';
import { defaultResourceQuota } from '../kinds/core/resource-quota.ts';
import { defaultSecret } from '../kinds/core/secret/index.ts';
import { defaultService } from '../kinds/core/service/index.ts';
import { defaultEndpointSlice } from '../kinds/discovery/endpoint-slice.ts';
import { defaultFlowSchema } from '../kinds/flowcontrol/flow-schema.ts';
import { defaultPriorityLevel } from '../kinds/flowcontrol/priority-level-configuration.ts';
import { defaultIngressClass } from '../kinds/networking/ingress-class.ts';
import { defaultNetworkPolicy } from '../kinds/networking/network-policy.ts';
import { defaultRoleBinding } from '../kinds/rbac/role-binding.ts';
import { defaultResourceClaimTemplate } from '../kinds/resource/resource-claim-template.ts';
import { defaultResourceClaim } from '../kinds/resource/resource-claim/index.ts';
import { defaultPriorityClass } from '../kinds/scheduling/priority-class.ts';
import { defaultCsiDriver } from '../kinds/storage/csi-driver.ts';
import { defaultStorageClass } from '../kinds/storage/storage-class.ts';
import type { KubeObject } from '../meta.ts';

export { mirrorServiceAccount } from '../kinds/shared/pod-template/defaults.ts';

/** `never`, because each function takes its own kind, which is determined by the table's key. */
type Default = (object: never) => void;

const DEFAULTS: Readonly<Record<string, Default>> = {
  configmaps: defaultConfigMap,
  endpoints: defaultEndpoints,
  limitranges: defaultLimitRange,
  namespaces: defaultNamespace,
  nodes: defaultNode,
  persistentvolumeclaims: defaultStandaloneClaim,
  persistentvolumes: defaultPersistentVolume,
  pods: defaultPod,
  podtemplates: defaultPodTemplateKind,
  replicationcontrollers: defaultReplicationController,
  resourcequotas: defaultResourceQuota,
  secrets: defaultSecret,
  services: defaultService,
  'mutatingadmissionpolicies.admissionregistration.k8s.io': defaultPolicy,
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': defaultPolicyBinding,
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': defaultMutatingWebhooks,
  'validatingadmissionpolicies.admissionregistration.k8s.io': defaultPolicy,
  'validatingadmissionpolicybindings.admissionregistration.k8s.io': defaultPolicyBinding,
  'validatingwebhookconfigurations.admissionregistration.k8s.io': defaultValidatingWebhooks,
  'daemonsets.apps': defaultDaemonSet,
  'deployments.apps': defaultDeployment,
  'replicasets.apps': defaultReplicaSet,
  'statefulsets.apps': defaultStatefulSet,
  'horizontalpodautoscalers.autoscaling': defaultHorizontalPodAutoscaler,
  'cronjobs.batch': defaultCronJob,
  'jobs.batch': defaultJob,
  'endpointslices.discovery.k8s.io': defaultEndpointSlice,
  'flowschemas.flowcontrol.apiserver.k8s.io': defaultFlowSchema,
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': defaultPriorityLevel,
  'networkpolicies.networking.k8s.io': defaultNetworkPolicy,
  'clusterrolebindings.rbac.authorization.k8s.io': defaultRoleBinding,
  'rolebindings.rbac.authorization.k8s.io': defaultRoleBinding,
  'resourceclaims.resource.k8s.io': defaultResourceClaim,
  'resourceclaimtemplates.resource.k8s.io': defaultResourceClaimTemplate,
  'ingressclasses.networking.k8s.io': defaultIngressClass,
  'priorityclasses.scheduling.k8s.io': defaultPriorityClass,
  'csidrivers.storage.k8s.io': defaultCsiDriver,
  'storageclasses.storage.k8s.io': defaultStorageClass,
};

/** Sets the defaults of `object` in place. Kinds without defaults are not changed. */
export function applyDefaults(rt: NamedResource & WithRules, object: KubeObject): void {
  if (rt.rules?.applyDefaults !== undefined) return rt.rules.applyDefaults(object);
  // The key has selected the function for exactly this kind.
  DEFAULTS[qualifiedResource(rt)]?.(object as never);
}
