import { invalid, notSupported, ratcheted, required, tooLong } from '../../../field-errors.ts';
import type { Container, Job, JobSpec } from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { dns1123LabelErrors } from '../../../names.ts';
import {
  domainPrefixedPath,
  type Errors,
  immutable,
  nonNegative,
  oneOf,
  optionalOneOf,
} from '../../shared/checks.ts';
import { validateLabelSelector } from '../../shared/labels.ts';
import { validatePodTemplateSpec } from '../../shared/pod-template/spec.ts';
import { PARENT_GROUP, validateWorkloadAnnotations } from '../../shared/workload-annotations.ts';
import { validateTemplateLabels } from '../../shared/workloads.ts';
import { validateFailurePolicy, validateSuccessPolicy } from './policies.ts';
import { validateGeneratedSelector } from './selector.ts';

const INDEXED_PARALLELISM_MAX = 100_000;
const MANAGER_BYTES_MAX = 63;

export function* validateJob(job: Job, old?: Job): Errors {
  const { spec } = job;
  if (old === undefined) yield* validateGeneratedSelector(job);
  yield* validateJobSpec(spec, 'spec');
  if (spec.selector === undefined) yield required('spec.selector');
  else yield* validateLabelSelector(spec.selector, 'spec.selector');
  if (spec.template !== undefined)
    yield* validateTemplateLabels(spec.template, spec.selector, 'spec.template');
  if (old !== undefined) yield* validateJobUpdate(job, old);
  yield* validateWorkloadAnnotations(job, old, PARENT_GROUP);
  yield* validatePodNames(job);
}

/** Checks that the pod host names of an indexed job, `<job name>-<index>`, are valid DNS labels. */
function* validatePodNames({ metadata, spec }: Job): Errors {
  if (spec.completionMode !== 'Indexed' || !spec.completions || !metadata.name) return;
  const host = `${metadata.name}-${spec.completions - 1}`;
  if (dns1123LabelErrors(host).length === 0) return;
  const why = `will not able to create pod with invalid DNS label: ${host}`;
  yield invalid('metadata.name', metadata.name, why);
}

/** Validates the spec fields that Jobs and the job template of CronJobs share. */
export function* validateJobSpec(spec: JobSpec, path: string): Errors {
  const counts = [
    'parallelism',
    'completions',
    'activeDeadlineSeconds',
    'backoffLimit',
    'ttlSecondsAfterFinished',
    'backoffLimitPerIndex',
    'maxFailedIndexes',
  ] as const;
  for (const field of counts) yield* nonNegative(`${path}.${field}`, spec[field]);
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined)
    yield required(`${path}.backoffLimitPerIndex`, 'must be set when maxFailedIndexes is set');
  if (spec.managedBy !== undefined) {
    yield* domainPrefixedPath(`${path}.managedBy`, spec.managedBy);
    if (spec.managedBy.length > MANAGER_BYTES_MAX) yield tooLong(`${path}.managedBy`, MANAGER_BYTES_MAX);
  }
  yield* validateCompletionMode(spec, path);
  yield* ratcheted(validateIndexedOnly(spec, path));
  yield* validatePolicies(spec, path);
  if (spec.template === undefined) {
    yield required(`${path}.template`);
    return;
  }
  yield* validatePodTemplateSpec(spec.template, `${path}.template`);
  yield* validateRestartPolicy(spec, `${path}.template.spec.restartPolicy`);
}

function* validateRestartPolicy({ template, podFailurePolicy }: JobSpec, path: string): Errors {
  const policy = template.spec.restartPolicy ?? '';
  if (policy === '' || policy === 'Always') yield required(path, 'valid values: "OnFailure", "Never"');
  else if (policy !== 'OnFailure' && policy !== 'Never')
    yield notSupported(path, policy, ['OnFailure', 'Never']);
  else if (podFailurePolicy !== undefined && policy !== 'Never')
    yield invalid(path, policy, 'only "Never" is supported when podFailurePolicy is specified');
}

function* validateCompletionMode(spec: JobSpec, path: string): Errors {
  yield* optionalOneOf(`${path}.completionMode`, spec.completionMode, ['NonIndexed', 'Indexed']);
  if (spec.completionMode === 'Indexed') {
    if (spec.completions === undefined)
      yield required(`${path}.completions`, 'when completion mode is Indexed');
    if ((spec.parallelism ?? 0) > INDEXED_PARALLELISM_MAX) {
      const why = `must be less than or equal to ${INDEXED_PARALLELISM_MAX} when completion mode is Indexed`;
      yield invalid(`${path}.parallelism`, spec.parallelism, why);
    }
    yield* validateIndexCounts(spec, path);
  }
}

/** Rejects the fields that only an indexed job can have. */
function* validateIndexedOnly(spec: JobSpec, path: string): Errors {
  if (spec.completionMode === 'Indexed') return;
  for (const field of ['backoffLimitPerIndex', 'maxFailedIndexes'] as const)
    if (spec[field] !== undefined)
      yield invalid(`${path}.${field}`, spec[field], 'requires indexed completion mode');
}

const FAILED_INDEXES_MAX = 100_000;
/**
 * Above this number of completions, the status could grow too large unless the number of failed indexes is
 * limited.
 */
const COMPLETIONS_SOFT_MAX = 100_000;
const LIMIT_FOR_MANY_COMPLETIONS = 10_000;

function* validateIndexCounts(spec: JobSpec, path: string): Errors {
  const { completions = 0, maxFailedIndexes: failed, parallelism = 0 } = spec;
  const at = `${path}.maxFailedIndexes`;
  if (failed !== undefined && spec.completions !== undefined && failed > completions)
    yield invalid(at, failed, 'must be less than or equal to completions');
  if (failed !== undefined && failed > FAILED_INDEXES_MAX)
    yield invalid(at, failed, `must be less than or equal to ${FAILED_INDEXES_MAX}`);
  if (completions <= COMPLETIONS_SOFT_MAX || spec.backoffLimitPerIndex === undefined) return;
  if (failed === undefined)
    yield required(at, `must be specified when completions is above ${COMPLETIONS_SOFT_MAX}`);
  for (const [field, value] of Object.entries({ parallelism, maxFailedIndexes: failed ?? 0 })) {
    if (value <= LIMIT_FOR_MANY_COMPLETIONS) continue;
    const when = `when completions are above ${COMPLETIONS_SOFT_MAX} and used with backoff limit per index`;
    yield invalid(
      `${path}.${field}`,
      value,
      `must be less than or equal to ${LIMIT_FOR_MANY_COMPLETIONS} ${when}`,
    );
  }
}

function* validatePolicies(spec: JobSpec, path: string): Errors {
  if (spec.podReplacementPolicy !== undefined) {
    const supported = spec.podFailurePolicy === undefined ? ['Failed', 'TerminatingOrFailed'] : ['Failed'];
    yield* oneOf(`${path}.podReplacementPolicy`, spec.podReplacementPolicy, supported);
  }
  yield* validateSuccessPolicy(spec, `${path}.successPolicy`);
  if (spec.podFailurePolicy !== undefined) yield* validateFailurePolicy(spec, `${path}.podFailurePolicy`);
}

function* validateJobUpdate({ spec }: Job, old: Job): Errors {
  yield* validateCompletionsUpdate(spec, old.spec);
  yield* immutable('spec.selector', spec.selector, old.spec.selector);
  yield* validateTemplateUpdate(spec, old);
  for (const field of [
    'completionMode',
    'podFailurePolicy',
    'backoffLimitPerIndex',
    'managedBy',
    'successPolicy',
  ] as const) {
    yield* immutable(`spec.${field}`, spec[field], old.spec[field]);
  }
}

/** Rejects changes to `completions`, unless the job is indexed and the new value equals `parallelism`. */
function* validateCompletionsUpdate(spec: JobSpec, old: JobSpec): Errors {
  if (spec.completions === old.completions) return;
  const isElastic =
    spec.completionMode === 'Indexed' && spec.completions !== undefined && old.completions !== undefined;
  if (isElastic) {
    if (spec.completions !== spec.parallelism) {
      const why = `can only be modified in tandem with spec.parallelism`;
      yield invalid('spec.completions', spec.completions, why);
    }
  } else yield invalid('spec.completions', spec.completions ?? null, 'field is immutable');
}

/**
 * Rejects changes to the pod template. While the Job is suspended and has no active pods, its scheduling
 * constraints and resources may still change.
 */
function* validateTemplateUpdate(spec: JobSpec, old: Job): Errors {
  if (semanticEqual(spec.template, old.spec.template)) return;
  if (!hasOpenTemplate(old)) yield invalid('spec.template', spec.template, 'field is immutable');
  else if (!semanticEqual(fixedPart(spec), fixedPart(old.spec)))
    yield invalid('spec.template.spec', spec.template.spec, 'field is immutable');
}

function hasOpenTemplate({ spec, status }: Job): boolean {
  if (spec.suspend !== true || (status?.active ?? 0) > 0) return false;
  const isSuspended = status?.conditions?.some(
    ({ type, status: is }) => type === 'Suspended' && is === 'True',
  );
  return status?.startTime === undefined || isSuspended === true;
}

function fixedPart({ template }: JobSpec): unknown {
  const { affinity, nodeSelector: _n, tolerations: _t, schedulingGates: _g, ...fixed } = template.spec;
  const { nodeAffinity: _a, ...others } = affinity ?? {};
  return {
    ...fixed,
    affinity: Object.keys(others).length > 0 ? others : undefined,
    containers: withoutResources(fixed.containers),
    initContainers: withoutResources(fixed.initContainers),
  };
}

function withoutResources(containers: readonly Container[] | undefined): unknown {
  return containers?.map((container) => ({ ...container, resources: undefined }));
}
