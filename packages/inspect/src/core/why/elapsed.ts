/**
 * Determines how long an object has been in its current state, and whether it is still reasonable to wait.
 */
import { humanDuration } from '@kubelab/api/age';
import { address, type Explanation, type Facts, kubectl, title } from './facts.ts';
import { conditionsIn } from './other.ts';

/** In a healthy cluster, most state changes finish within this time. */
export const PATIENCE_MS = 2 * 60_000;

/**
 * If the object has not changed for `PATIENCE_MS`, the explanation stops advising the user to wait and
 * suggests a next step.
 */
export function withElapsedTime(facts: Facts, found: Explanation): Explanation {
  if (found.whenOverdue === undefined) return found;
  const { creationTimestamp, deletionTimestamp, managedFields = [] } = facts.object?.metadata ?? {};
  const times = [
    creationTimestamp,
    deletionTimestamp,
    ...managedFields.map(({ time }) => time),
    ...conditionsIn(facts.object).map(({ lastTransitionTime }) => lastTransitionTime),
  ];
  const changedMs = Math.max(...times.map((time) => Date.parse(time ?? '') || 0));
  if (changedMs === 0 || facts.nowMs - changedMs < PATIENCE_MS) return found;
  const step = found.whenOverdue || `Look for the cause in ${kubectl(facts, 'describe', address(facts))}.`;
  const elapsed = `${title(facts)} has not changed for ${humanDuration(facts.nowMs - changedMs)}`;
  return {
    ...found,
    whenOverdue: undefined,
    next: `${elapsed}, so waiting may not help. ${step.charAt(0).toUpperCase()}${step.slice(1)}`,
  };
}
