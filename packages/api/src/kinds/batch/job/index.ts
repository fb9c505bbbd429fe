import type { Job, JobSpec } from '../../../generated/types.ts';
import { isConditionTrue } from '../../../helpers/conditions.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { formatLabelSelector } from '../../../selectors/labels.ts';
import { humanDuration, timestampMs } from '../../shared/age.ts';
import { defaultPodTemplate } from '../../shared/pod-template/defaults.ts';
import { podWarnings } from '../../shared/pod-template/warnings.ts';
import { containerCells, type TablePrinter, withNameAndAge } from '../../shared/table.ts';
import { hostnameWarnings, onNewSpec } from '../../shared/warnings.ts';
import { jobFields } from './fields.ts';
import { generateJobSelector } from './selector.ts';
import { validateJobStatus } from './status.ts';
import { validateJob } from './validation.ts';

const jobPrinter: TablePrinter<Job> = withNameAndAge(
  ['Name', 'Status', 'Completions', 'Duration', 'Age', '|Containers', '|Images', '|Selector'],
  (job, nowMs) => [
    jobStatus(job),
    completions(job),
    duration(job, nowMs),
    ...containerCells(job.spec.template?.spec),
    formatLabelSelector(job.spec.selector),
  ],
);

export const jobRules: KindRules<Job> = {
  needsSpec: true,
  podSpecPath: 'spec.template.spec',
  applyDefaults: defaultJob,
  desiredState: ({ spec }) => spec,
  prepareForCreate: generateJobSelector,
  validate: validateJob,
  validateStatus: validateJobStatus,
  warnings: onNewSpec((job, isNew) => [
    ...(isNew ? hostnameWarnings(job) : []),
    ...jobWarnings(job.spec, 'spec'),
  ]),
  deletion: {
    dependents: 'orphaned',
    warningWithoutPolicy:
      'child pods are preserved by default when jobs are deleted; ' +
      'set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning',
  },
  fields: jobFields,
  printer: jobPrinter,
};

const INT32_MAX = 2_147_483_647;

function defaultJob(job: Job): void {
  if (job.spec === undefined) return;
  defaultJobSpec(job.spec);
  const { spec } = job;
  // If neither field is set, one pod runs once. If only parallelism is set, completions stays unset, and any
  // success completes the job.
  if (spec.completions === undefined && spec.parallelism === undefined) spec.completions = 1;
  spec.parallelism ??= 1;
  // With backoffLimitPerIndex, the job-wide limit defaults to unlimited.
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : INT32_MAX;
  spec.completionMode ??= 'NonIndexed';
  spec.suspend ??= false;
  spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed';
  spec.manualSelector ??= false;
  // A Job without labels uses the same labels object as its pod template. Labels that are generated for the
  // template therefore apply to the Job too.
  const labels = spec.template?.metadata?.labels;
  if (labels !== undefined && Object.keys(job.metadata.labels ?? {}).length === 0)
    job.metadata.labels = labels;
}

/** Sets the defaults that apply both to Jobs and to the job template of CronJobs. */
export function defaultJobSpec(spec: JobSpec): void {
  defaultPodTemplate(spec.template);
  for (const rule of spec.podFailurePolicy?.rules ?? []) {
    for (const pattern of rule.onPodConditions ?? []) pattern.status ||= 'True';
  }
}

/** A job's status lists its finished indexes, so it could grow too large with more completions than this. */
const COMPLETIONS_SOFT_MAX = 100_000;
const PARALLELISM_SOFT_MAX = 10_000;

export function* jobWarnings(spec: JobSpec | undefined, path: string): Iterable<string> {
  const { completionMode, completions = 0, parallelism = 0 } = spec ?? {};
  const isLarge = completions > COMPLETIONS_SOFT_MAX && parallelism > PARALLELISM_SOFT_MAX;
  if (completionMode === 'Indexed' && isLarge) {
    const when =
      'In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4';
    const what = 'Kubernetes might not be able to track completedIndexes when a big number of indexes fail';
    yield `${path}: ${when}, ${what}`;
  }
  yield* podWarnings(spec?.template, `${path}.template.`);
}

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
