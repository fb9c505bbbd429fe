import type { PodGroup } from '../generated/types.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { columns, NONE, type TablePrinter } from '../kinds/shared/table.ts';

export const podGroupPrinter: TablePrinter<PodGroup> = {
  columns: columns('Name', 'Policy', 'Workload', 'Status', 'Age'),
  cells: ({ metadata, spec, status }, nowMs) => [
    metadata.name,
    spec.schedulingPolicy?.gang === undefined ? 'Basic' : 'Gang',
    spec.podGroupTemplateRef?.workload?.workloadName ?? NONE,
    statusOf(status?.conditions ?? []),
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

function statusOf(conditions: NonNullable<NonNullable<PodGroup['status']>['conditions']>): string {
  const disruption = conditions.find(({ type }) => type === 'DisruptionTarget');
  if (disruption !== undefined) return disruption.reason;
  const scheduled = conditions.find(({ type }) => type === 'PodGroupScheduled');
  if (scheduled === undefined) return 'Pending';
  return scheduled.status === 'True' ? 'Scheduled' : 'Unschedulable';
}
