/** Defaults of kinds that have only one or two. */
import type { PriorityClass } from '../generated/types.ts';

export function defaultPriorityClass(priorityClass: PriorityClass): void {
  priorityClass.preemptionPolicy ??= 'PreemptLowerPriority';
  priorityClass.value ??= 0;
}
