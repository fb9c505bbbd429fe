import { invalid, required } from '../../../field-errors.ts';
import type { Job } from '../../../generated/types.ts';
import { ownValue } from '../../../helpers/own-value.ts';
import { labelSelectorMatcher } from '../../../selectors/labels.ts';
import type { Errors } from '../../shared/checks.ts';
import { validateLabelSelector } from '../../shared/labels.ts';

/** Returns the labels that a job uses to select its pods, including two legacy labels for older clients. */
function generatedLabels({ name, uid }: Job['metadata']): Record<string, string> {
  return {
    'controller-uid': uid,
    'job-name': name,
    'batch.kubernetes.io/controller-uid': uid,
    'batch.kubernetes.io/job-name': name,
  };
}

/**
 * Generates a selector from the job's uid, so that it cannot match another job's pods. Labels that the user
 * has set are left in place for validation to check.
 */
export function generateJobSelector(job: Job): void {
  if (job.spec.manualSelector === true || job.spec.template === undefined) return;
  const { template } = job.spec;
  template.metadata ??= {};
  const sharesLabels = job.metadata.labels === template.metadata.labels;
  template.metadata.labels = { ...generatedLabels(job.metadata), ...template.metadata.labels };
  job.spec.selector ??= {};
  job.spec.selector.matchLabels = {
    'batch.kubernetes.io/controller-uid': job.metadata.uid,
    ...job.spec.selector.matchLabels,
  };
  // If the Job has no labels of its own, copy the template's labels to it again. The copy that defaulting
  // made does not include the generated labels.
  if (sharesLabels || Object.keys(job.metadata.labels ?? {}).length === 0)
    job.metadata.labels = { ...template.metadata.labels };
}

/**
 * Validates a job whose selector the server generates: the user may not extend the selector or override the
 * generated labels.
 */
export function* validateGeneratedSelector({ metadata, spec }: Job): Errors {
  if (spec.manualSelector === true || spec.selector === undefined) return;
  const generated = generatedLabels(metadata);
  const labels = spec.template?.metadata?.labels ?? {};
  for (const [key, value] of Object.entries(generated)) {
    const [at, found] = [`spec.template.metadata.labels[${key}]`, ownValue(labels, key)];
    if (found === undefined) yield required(at, `must be '${value}'`);
    else if (found !== value) yield invalid(at, labels, `must be '${value}'`);
  }
  const isValid = [...validateLabelSelector(spec.selector, '')].length === 0;
  if (isValid && !labelSelectorMatcher(spec.selector).matches(generated))
    yield invalid('spec.selector', spec.selector, '`selector` not auto-generated');
}
