import { required, unique } from '../../field-errors.ts';
import type { FlowSchema, PriorityLevelConfiguration } from '../../generated/types.ts';
import type { Errors } from '../shared/checks.ts';

/** Checks that the condition types of a FlowSchema or PriorityLevelConfiguration are non-empty and unique. */
export function* validateConditionTypes({ status }: FlowSchema | PriorityLevelConfiguration): Errors {
  const types = new Set<string>();
  for (const [index, { type = '' }] of (status?.conditions ?? []).entries()) {
    const at = `status.conditions[${index}].type`;
    yield* unique(at, type, types);
    if (type === '') yield required(at);
  }
}
