/** The status of kinds with only a few rules. */
import { duplicate, required } from '../../field-errors.ts';
import type { HorizontalPodAutoscaler, PodDisruptionBudget } from '../../generated/types.ts';
import { type Errors, nonNegative } from '../../kinds/shared/checks.ts';
import { validateConditions } from '../../kinds/shared/conditions.ts';

export function* validateAutoscalerStatus({ status }: HorizontalPodAutoscaler): Errors {
  yield* nonNegative('status.currentReplicas', status?.currentReplicas);
  yield* nonNegative('status.desiredReplicas', status?.desiredReplicas);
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
