import type { Job } from '../../../generated/types.ts';
import { isConditionTrue } from '../../../helpers/conditions.ts';
import { formatLabelSelector } from '../../../selectors/labels.ts';
import { humanDuration, timestampMs } from '../../shared/age.ts';
import { containerCells, type TablePrinter, withNameAndAge } from '../../shared/table.ts';

export const jobPrinter: TablePrinter<Job> = withNameAndAge(
  ['Name', 'Status', 'Completions', 'Duration', 'Age', '|Containers', '|Images', '|Selector'],
  (job, nowMs) => [
    jobStatus(job),
    completions(job),
    duration(job, nowMs),
    ...containerCells(job.spec.template?.spec),
    formatLabelSelector(job.spec.selector),
  ],
);

function jobStatus(job: Job): string {
  const has = (type: string) => isConditionTrue(job.status?.conditions, type);
  if (has('Complete')) return 'Complete';
  if (has('Failed')) return 'Failed';
  if (job.metadata.deletionTimestamp !== undefined) return 'Terminating';
  return ['Suspended', 'FailureTarget', 'SuccessCriteriaMet'].find(has) ?? 'Running';
}

function completions({ spec, status }: Job): string {
  const succeeded = status?.succeeded ?? 0;
  if (spec.completions !== undefined) return `${succeeded}/${spec.completions}`;
  const parallelism = spec.parallelism ?? 0;
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

function duration({ status }: Job, nowMs: number): string {
  const startMs = timestampMs(status?.startTime);
  if (startMs === undefined) return '';
  return humanDuration((timestampMs(status?.completionTime) ?? nowMs) - startMs);
}
