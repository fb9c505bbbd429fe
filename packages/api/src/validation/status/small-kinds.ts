/** The status of kinds with only a few rules. */
import { duplicate, invalid, notSupported, required } from '../../field-errors.ts';
import type {
  HorizontalPodAutoscaler,
  Namespace,
  PersistentVolumeClaim,
  PodDisruptionBudget,
  ResourceQuota,
} from '../../generated/types.ts';
import { because, type Errors, nonNegative } from '../../kinds/shared/checks.ts';
import { validateConditions } from '../../kinds/shared/conditions.ts';
import { notBelowZero, validateAmount, validateQuotaName } from '../../kinds/shared/resources.ts';
import { qualifiedNameErrors } from '../../names.ts';

export function* validateNamespaceStatus({ metadata, status }: Namespace): Errors {
  const phase = status?.phase ?? '';
  const isEnding = metadata.deletionTimestamp !== undefined;
  if (phase === (isEnding ? 'Terminating' : 'Active')) return;
  const why = isEnding
    ? "may only be 'Terminating' if `deletionTimestamp` is not empty"
    : "may only be 'Active' if `deletionTimestamp` is empty";
  yield invalid('status.Phase', phase, why);
}

export function* validateQuotaStatus({ status }: ResourceQuota): Errors {
  for (const list of ['hard', 'used'] as const) {
    for (const [name, amount] of Object.entries(status?.[list] ?? {})) {
      const at = `status.${list}[${name}]`;
      yield* validateQuotaName(name, at);
      yield* validateAmount(name, amount, at);
    }
  }
}

export function* validateAutoscalerStatus({ status }: HorizontalPodAutoscaler): Errors {
  yield* nonNegative('status.currentReplicas', status?.currentReplicas);
  yield* nonNegative('status.desiredReplicas', status?.desiredReplicas);
}

const RESIZE_STATES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
].toSorted();

export function* validateClaimStatus({ spec, status = {} }: PersistentVolumeClaim): Errors {
  if ((spec.accessModes ?? []).length === 0) yield required('Spec.accessModes');
  for (const [name, amount] of Object.entries(status.capacity ?? {}))
    yield* notBelowZero(amount, `status.capacity[${name}]`);
  for (const [name, state] of Object.entries(status.allocatedResourceStatuses ?? {})) {
    yield* claimResource(name, 'status.allocatedResourceStatus');
    if (!RESIZE_STATES.includes(state))
      yield notSupported('status.allocatedResourceStatus', name, RESIZE_STATES);
  }
  for (const [name, amount] of Object.entries(status.allocatedResources ?? {})) {
    const wrong = [...claimResource(name, 'status.allocatedResources')];
    yield* wrong;
    if (wrong.length === 0) yield* notBelowZero(amount, `status.allocatedResources[${name}]`);
  }
}

/** Of Kubernetes' own resources a claim only has storage. */
function* claimResource(name: string, path: string): Errors {
  const reasons = qualifiedNameErrors(name);
  yield* because(path, name, reasons);
  const isNative = !name.includes('/') || /(^|\.)kubernetes\.io\//.test(name);
  if (reasons.length === 0 && isNative && name !== 'storage') yield notSupported(path, name, ['storage']);
}

export function* validateDisruptionStatus({ status }: PodDisruptionBudget): Errors {
  yield* validateConditions(status?.conditions, 'status.conditions');
  for (const field of ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] as const)
    yield* nonNegative(`status.${field}`, status?.[field]);
}

interface WithConditions {
  readonly status?: { readonly conditions?: readonly { readonly type?: string | undefined }[] | undefined };
}

/** Flow schemas and priority levels: each condition has a type of its own. */
export function* validateConditionTypes({ status }: WithConditions): Errors {
  const types = new Set<string>();
  for (const [index, { type = '' }] of (status?.conditions ?? []).entries()) {
    const at = `status.conditions[${index}].type`;
    if (types.has(type)) yield duplicate(at, type);
    types.add(type);
    if (type === '') yield required(at, 'must not be empty');
  }
}
