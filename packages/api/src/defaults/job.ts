import type { Job, JobSpec } from '../generated/types.ts';
import { defaultPodTemplate } from '../kinds/shared/pod-template/defaults.ts';

const INT32_MAX = 2_147_483_647;

export function defaultJob(job: Job): void {
  if (job.spec === undefined) return;
  defaultJobSpec(job.spec);
  const { spec } = job;
  // Without both fields, one pod runs once. With only parallelism, completions stays absent, and any success completes the job.
  if (spec.completions === undefined && spec.parallelism === undefined) spec.completions = 1;
  spec.parallelism ??= 1;
  // With a limit for each index, the job as a whole has none.
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : INT32_MAX;
  spec.completionMode ??= 'NonIndexed';
  spec.suspend ??= false;
  spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed';
  spec.manualSelector ??= false;
  // The job shares the template's labels, so that it also gets those that are generated for it.
  const labels = spec.template?.metadata?.labels;
  if (labels !== undefined && Object.keys(job.metadata.labels ?? {}).length === 0)
    job.metadata.labels = labels;
}

/** Defaults of jobs and of the job template in CronJobs. */
export function defaultJobSpec(spec: JobSpec): void {
  defaultPodTemplate(spec.template);
  for (const rule of spec.podFailurePolicy?.rules ?? []) {
    for (const pattern of rule.onPodConditions ?? []) pattern.status ||= 'True';
  }
}
