/**
 * Validates Job status. Clients rely on a finished Job staying finished, and on consistent counters and
 * times. This must also hold when a third-party controller manages the Job (`spec.managedBy`). Each rule only
 * runs if the write changes a field that it checks, because the stored status may predate the rule.
 */
import { duplicate, type FieldError, invalid, OMITTED, required, withPaths } from '../../../field-errors.ts';
import type { Job, JobStatus } from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { type Errors, nonNegative } from '../../shared/checks.ts';
import { PARENT_GROUP, validateWorkloadAnnotations } from '../../shared/workload-annotations.ts';
import { countIndexes, firstSharedIndex } from './indexes.ts';

const PATH = 'status';
const CONDITIONS = `${PATH}.conditions`;

export function* validateJobStatus(job: Job, old: Job): Errors {
  const [status, before] = [job.status ?? {}, old.status ?? {}];
  yield* validateWorkloadAnnotations(job, old, PARENT_GROUP);
  for (const field of ['active', 'succeeded', 'failed', 'ready', 'terminating'] as const)
    yield* nonNegative(`${PATH}.${field}`, status[field]);
  yield* validateUncounted(status);
  yield* validateCompletion(status, before);
  yield* validateFinished(job, status, before);
  yield* validateIndexes(job, status, before);
  if (changed(status, before, 'ready', 'active') && (status.ready ?? 0) > (status.active ?? 0))
    yield invalid(`${PATH}.ready`, status.ready, 'cannot set more ready pods than active');
  yield* validateSuccess(job, status);
  yield* validateProgress(job, status, before);
}

function changed(status: JobStatus, old: JobStatus, ...fields: readonly (keyof JobStatus)[]): boolean {
  return fields.some((field) => !semanticEqual(status[field], old[field]));
}

function isTrue(status: JobStatus, type: string): boolean {
  return (status.conditions ?? []).some((one) => one.type === type && one.status === 'True');
}

const isFinished = (status: JobStatus) => isTrue(status, 'Complete') || isTrue(status, 'Failed');
const wrongConditions = (why: string): FieldError => invalid(CONDITIONS, OMITTED, why);

function* validateUncounted({ uncountedTerminatedPods: uncounted }: JobStatus): Errors {
  const seen = new Set<string>();
  for (const kind of ['succeeded', 'failed'] as const) {
    for (const [uid, at] of withPaths(uncounted?.[kind], `${PATH}.uncountedTerminatedPods.${kind}`)) {
      if (uid === '') yield invalid(at, uid, 'must not be empty');
      else if (seen.has(uid)) yield duplicate(at, uid);
      seen.add(uid);
    }
  }
}

/** Checks that the `Complete` condition and `completionTime` are consistent with the rest of the status. */
function* validateCompletion(status: JobStatus, old: JobStatus): Errors {
  const [isComplete, isFailed] = [isTrue(status, 'Complete'), isTrue(status, 'Failed')];
  const { completionTime, startTime } = status;
  const at = `${PATH}.completionTime`;
  const [isNew, isTimeNew] = [isComplete !== isTrue(old, 'Complete'), changed(status, old, 'completionTime')];
  if (isComplete && isFailed && (isNew || isFailed !== isTrue(old, 'Failed')))
    yield wrongConditions('cannot set Complete=True and Failed=true conditions');
  const isFailing = isTrue(status, 'FailureTarget');
  if (isComplete && isFailing && (isNew || !isTrue(old, 'FailureTarget')))
    yield wrongConditions('cannot set Complete=True and FailureTarget=true conditions');
  if (isNew || isTimeNew) {
    if (completionTime !== undefined && !isComplete) {
      const why = 'cannot set completionTime when there is no Complete=True condition';
      yield invalid(at, completionTime, why);
    }
    if (completionTime === undefined && isComplete)
      yield required(at, 'completionTime is required for Complete jobs');
  }
  if (isTimeNew || changed(status, old, 'startTime')) {
    const isEarly = startTime !== undefined && completionTime !== undefined && completionTime < startTime;
    if (isEarly) yield invalid(at, completionTime, 'must be equal to or after `startTime`');
  }
  if (isFailed && !isFailing && (!isTrue(old, 'Failed') || isTrue(old, 'FailureTarget')))
    yield wrongConditions('cannot set Failed=True condition without the FailureTarget=true condition');
  const isMet = isTrue(status, 'SuccessCriteriaMet');
  if (isComplete && !isMet && (isNew || isTrue(old, 'SuccessCriteriaMet')))
    yield wrongConditions('cannot set Complete=True condition without the SuccessCriteriaMet=true condition');
}

/** Checks that a finished job has a start time and no active or uncounted pods. */
function* validateFinished(job: Job, status: JobStatus, old: JobStatus): Errors {
  if (!isFinished(status)) return;
  const isNew = !isFinished(old);
  const { active = 0, terminating = 0, uncountedTerminatedPods: uncounted } = status;
  if (active > 0 && (isNew || changed(status, old, 'active')))
    yield invalid(`${PATH}.active`, active, 'active>0 is invalid for finished job');
  const neverStarts = job.spec.suspend === true && job.spec.completions === 0;
  if (status.startTime === undefined && !neverStarts && (isNew || changed(status, old, 'startTime')))
    yield required(`${PATH}.startTime`, 'startTime is required for finished job');
  const uncountedPods = (uncounted?.succeeded ?? []).length + (uncounted?.failed ?? []).length;
  if (uncountedPods > 0 && (isNew || changed(status, old, 'uncountedTerminatedPods')))
    yield invalid(`${PATH}.uncountedTerminatedPods`, uncounted, 'must be empty for finished job');
  if (terminating > 0 && (isNew || changed(status, old, 'terminating')))
    yield invalid(`${PATH}.terminating`, terminating, 'terminating>0 is invalid for finished job');
}

function* validateIndexes({ spec }: Job, status: JobStatus, old: JobStatus): Errors {
  const { completedIndexes: completed = '', failedIndexes: failed } = status;
  const { completions } = spec;
  const [isCompletedNew, isFailedNew] = [
    changed(status, old, 'completedIndexes'),
    changed(status, old, 'failedIndexes'),
  ];
  if (!isCompletedNew && !isFailedNew) return;
  const [completedAt, failedAt] = [`${PATH}.completedIndexes`, `${PATH}.failedIndexes`];
  const count = (text: string) => (completions === undefined ? 0 : countIndexes(text, completions));
  if (isCompletedNew) {
    const found = count(completed);
    if (typeof found === 'string')
      yield invalid(completedAt, completed, `error parsing completedIndexes: ${found}`);
    if (completed !== '' && spec.completionMode !== 'Indexed') {
      const why = 'cannot set non-empty completedIndexes when non-indexed completion mode';
      yield invalid(completedAt, completed, why);
    }
  }
  if (failed === undefined) return;
  if (isFailedNew) {
    const found = spec.backoffLimitPerIndex === undefined ? 0 : count(failed);
    if (typeof found === 'string') yield invalid(failedAt, failed, `error parsing failedIndexes: ${found}`);
    if (spec.backoffLimitPerIndex === undefined) {
      const why = 'cannot set non-null failedIndexes when backoffLimitPerIndex is null';
      yield invalid(failedAt, failed, why);
    }
  }
  const shared = completions === undefined ? undefined : firstSharedIndex(completed, failed, completions);
  if (shared !== undefined)
    yield invalid(failedAt, failed, `failedIndexes and completedIndexes overlap at index: ${shared}`);
}

function* validateSuccess({ spec }: Job, status: JobStatus): Errors {
  const isMet = isTrue(status, 'SuccessCriteriaMet');
  if (isMet && isTrue(status, 'Failed'))
    yield wrongConditions('cannot set SuccessCriteriaMet=True and Failed=true conditions');
  if (isMet && isTrue(status, 'FailureTarget'))
    yield wrongConditions('cannot set SuccessCriteriaMet=True and FailureTarget=true conditions');
  if (spec.successPolicy !== undefined && !isMet && isTrue(status, 'Complete')) {
    const why = 'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True';
    yield wrongConditions(why);
  }
}

/**
 * Rejects status updates that undo a job's progress, such as removing a terminal condition or decreasing a
 * counter.
 */
function* validateProgress({ spec }: Job, status: JobStatus, old: JobStatus): Errors {
  for (const type of ['Failed', 'Complete', 'FailureTarget'])
    if (isTrue(old, type) && !isTrue(status, type))
      yield wrongConditions(`cannot disable the terminal ${type}=True condition`);
  if ((status.failed ?? 0) < (old.failed ?? 0))
    yield invalid(`${PATH}.failed`, status.failed ?? 0, 'cannot decrease the failed counter');
  // An elastic indexed job (completions equal to parallelism) can be scaled down, which drops completed
  // indexes.
  const isElastic = spec.completionMode === 'Indexed' && spec.completions === spec.parallelism;
  if (!isElastic && (status.succeeded ?? 0) < (old.succeeded ?? 0))
    yield invalid(`${PATH}.succeeded`, status.succeeded ?? 0, 'cannot decrease the succeeded counter');
  const { completionTime, startTime } = status;
  if (
    completionTime !== undefined &&
    old.completionTime !== undefined &&
    completionTime !== old.completionTime
  )
    yield invalid(`${PATH}.completionTime`, completionTime, 'field is immutable');
  const isResumed =
    isTrue(old, 'Suspended') &&
    (status.conditions ?? []).some((one) => one.type === 'Suspended' && one.status === 'False');
  const isRestarted = old.startTime !== undefined && startTime !== old.startTime;
  if (isRestarted && !isResumed && spec.suspend !== true) {
    const why = 'field is immutable for unsuspended job once set';
    yield invalid(`${PATH}.startTime`, startTime ?? null, why);
  }
  const [isMet, wasMet] = [isTrue(status, 'SuccessCriteriaMet'), isTrue(old, 'SuccessCriteriaMet')];
  if (wasMet && !isMet) yield wrongConditions('cannot disable the SuccessCriteriaMet=True condition');
  if (isTrue(old, 'Complete') && !wasMet && isMet) {
    const why = 'cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions';
    yield wrongConditions(why);
  }
}
