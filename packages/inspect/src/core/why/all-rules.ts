import { bindingRules, roleRules, serviceAccountRules } from '../forbidden/rules.ts';
import { apiServiceRules, definitionRules, webhookRules } from './api-extension.ts';
import { autoscalerRules } from './autoscaler.ts';
import { budgetRules } from './budget.ts';
import { deletionRules } from './deletion.ts';
import type { AnyObject, Subject } from './facts.ts';
import { gatewayRules } from './gateway.ts';
import { GROUP, ROUTE_KINDS } from './gateway-api.ts';
import { ingressRules } from './ingress.ts';
import { cronJobRules, jobRules } from './job.ts';
import { namespaceRules } from './namespace.ts';
import { nodeRules } from './node.ts';
import { otherRules } from './other.ts';
import { podRules } from './pod.ts';
import { quotaRules } from './quota.ts';
import { rolloutRules } from './rollout.ts';
import { routeRules } from './route.ts';
import type { Rules } from './rules.ts';
import { serviceRules } from './service.ts';
import { claimRules, volumeRules } from './storage.ts';

/**
 * Keyed by `group/kind`, so that the rules for a built-in kind are not applied to a custom resource of the
 * same name.
 */
const RULES = new Map<string, Rules>([
  ['/Namespace', namespaceRules],
  ['/Node', nodeRules],
  ['/PersistentVolume', volumeRules],
  ['/PersistentVolumeClaim', claimRules],
  ['/Pod', podRules],
  ['/ReplicationController', rolloutRules],
  ['/ResourceQuota', quotaRules],
  ['/Service', serviceRules],
  ['/ServiceAccount', serviceAccountRules],
  ['admissionregistration.k8s.io/MutatingWebhookConfiguration', webhookRules],
  ['admissionregistration.k8s.io/ValidatingWebhookConfiguration', webhookRules],
  ['apiextensions.k8s.io/CustomResourceDefinition', definitionRules],
  ['apiregistration.k8s.io/APIService', apiServiceRules],
  ['apps/DaemonSet', rolloutRules],
  ['apps/Deployment', rolloutRules],
  ['apps/ReplicaSet', rolloutRules],
  ['apps/StatefulSet', rolloutRules],
  ['autoscaling/HorizontalPodAutoscaler', autoscalerRules],
  ['batch/CronJob', cronJobRules],
  ['batch/Job', jobRules],
  [`${GROUP}/Gateway`, gatewayRules],
  ...ROUTE_KINDS.map((kind): [string, Rules] => [`${GROUP}/${kind}`, routeRules]),
  ['networking.k8s.io/Ingress', ingressRules],
  ['policy/PodDisruptionBudget', budgetRules],
  ['rbac.authorization.k8s.io/ClusterRole', roleRules],
  ['rbac.authorization.k8s.io/ClusterRoleBinding', bindingRules],
  ['rbac.authorization.k8s.io/Role', roleRules],
  ['rbac.authorization.k8s.io/RoleBinding', bindingRules],
]);

/** These kinds have their own rules for explaining a deletion. */
const OWN_DELETION = new Set<Rules>([podRules, namespaceRules, definitionRules]);

export function rulesFor({ group, kind }: Subject, { metadata }: AnyObject): Rules {
  const rules = RULES.get(`${group}/${kind}`) ?? otherRules;
  return metadata.deletionTimestamp === undefined || OWN_DELETION.has(rules) ? rules : deletionRules;
}

export function hasRules({ group, kind }: Pick<Subject, 'group' | 'kind'>): boolean {
  return RULES.has(`${group}/${kind}`);
}
