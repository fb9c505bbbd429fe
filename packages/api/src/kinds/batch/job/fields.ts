import type { Job } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const jobFields: FieldRules<Job> = { 'status.successful': (job) => job.status?.succeeded ?? 0 };
