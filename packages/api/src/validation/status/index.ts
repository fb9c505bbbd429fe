/**
 * Validates what is written through `/status`, with one function for each kind that has rules (upstream's `Validate…StatusUpdate`). Kinds
 * without an entry only have the rules for metadata.
 */
import { validateDaemonSetStatus } from '../../kinds/apps/daemon-set.ts';
import { validateDeploymentStatus } from '../../kinds/apps/deployment.ts';
import { validateStatefulSetStatus } from '../../kinds/apps/stateful-set.ts';
import { validateAutoscalerStatus } from '../../kinds/autoscaling/horizontal-pod-autoscaler/validation.ts';
import { validateJobStatus } from '../../kinds/batch/job/status.ts';
import { validateNamespaceStatus } from '../../kinds/core/namespace/index.ts';
import { validateClaimStatus } from '../../kinds/core/persistent-volume-claim/validation.ts';
import { validatePodStatus } from '../../kinds/core/pod/status.ts';
import { validateQuotaStatus } from '../../kinds/core/resource-quota.ts';
import { validateServiceStatus } from '../../kinds/core/service/validation.ts';
import { validateConditionTypes } from '../../kinds/flowcontrol/conditions.ts';
import { validateIngressStatus } from '../../kinds/networking/ingress.ts';
import { validateDisruptionStatus } from '../../kinds/policy/pod-disruption-budget.ts';
import type { Errors } from '../../kinds/shared/checks.ts';
import { validateReplicaSetStatus } from '../../kinds/shared/workloads.ts';
import { validateVolumeAttachment } from '../../kinds/storage/volume-attachment.ts';

/** `never`, because each function takes its own kind, which is determined by the table's key. */
type ValidateStatus = (object: never, old: never) => Errors;

const STATUS_VALIDATORS: Readonly<Record<string, ValidateStatus>> = {
  namespaces: validateNamespaceStatus,
  persistentvolumeclaims: validateClaimStatus,
  pods: validatePodStatus,
  replicationcontrollers: validateReplicaSetStatus,
  resourcequotas: validateQuotaStatus,
  services: validateServiceStatus,
  'daemonsets.apps': validateDaemonSetStatus,
  'deployments.apps': validateDeploymentStatus,
  'replicasets.apps': validateReplicaSetStatus,
  'statefulsets.apps': validateStatefulSetStatus,
  'horizontalpodautoscalers.autoscaling': validateAutoscalerStatus,
  'jobs.batch': validateJobStatus,
  'flowschemas.flowcontrol.apiserver.k8s.io': validateConditionTypes,
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': validateConditionTypes,
  'ingresses.networking.k8s.io': validateIngressStatus,
  'poddisruptionbudgets.policy': validateDisruptionStatus,
  'volumeattachments.storage.k8s.io': validateVolumeAttachment,
};

/** `resource` is the plural with its group. */
export function validateStatus(resource: string, object: object, old: object): Errors {
  return STATUS_VALIDATORS[resource]?.(object as never, old as never) ?? [];
}
