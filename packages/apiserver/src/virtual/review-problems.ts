/** Validates access reviews (upstream: `pkg/apis/authorization/validation`). */
import {
  type FieldError,
  type FieldSelectorAttributes,
  forbidden,
  invalid,
  labelKeyErrors,
  type LabelSelectorAttributes,
  labelValueErrors,
  type ObjectMeta,
  required,
  type SubjectAccessReview,
  withPaths,
} from '@kubelab/api';
import { because } from '@kubelab/api/server';

export type ReviewKind = 'SubjectAccessReview' | 'SelfSubjectAccessReview' | 'LocalSubjectAccessReview';

export function* reviewProblems(review: SubjectAccessReview, kind: ReviewKind): Iterable<FieldError> {
  const { spec } = review;
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  if (kind !== 'SelfSubjectAccessReview' && !spec.user && !spec.groups?.length)
    yield invalid('spec.user', spec.user ?? '', 'at least one of user or group must be specified');
  yield* selectorProblems(resource?.fieldSelector, 'spec.resourceAttributes.fieldSelector', fieldProblems);
  yield* selectorProblems(resource?.labelSelector, 'spec.resourceAttributes.labelSelector', labelProblems);
  const members = '`resourceAttributes`, `nonResourceAttributes`';
  if (resource !== undefined && path !== undefined)
    yield invalid(
      'spec',
      '{resourceAttributes, nonResourceAttributes}',
      `must specify exactly one of: ${members}`,
    );
  if (resource === undefined && path === undefined)
    yield invalid('spec', '', `must specify one of: ${members}`);

  const metadata: Partial<ObjectMeta> = review.metadata ?? {};
  const { namespace } = metadata;
  const isLocal = kind === 'LocalSubjectAccessReview';
  const allowed = isLocal ? ['managedFields', 'namespace'] : ['managedFields'];
  if (Object.entries(metadata).some(([field, value]) => Boolean(value) && !allowed.includes(field)))
    yield invalid(
      'metadata',
      review.metadata,
      isLocal ? 'must be empty except for namespace' : 'must be empty',
    );
  if (!isLocal) return;
  if (resource !== undefined && (resource.namespace ?? '') !== (namespace ?? '')) {
    const why = 'must match metadata.namespace';
    yield invalid('spec.resourceAttributes.namespace', resource.namespace ?? '', why);
  }
  if (path !== undefined)
    yield invalid('spec.nonResourceAttributes', path, 'disallowed on this kind of request');
}

function* selectorProblems(
  selector: FieldSelectorAttributes | LabelSelectorAttributes | undefined,
  at: string,
  ownProblems: (key: string, values: readonly string[], at: string) => Iterable<FieldError>,
): Iterable<FieldError> {
  if (selector === undefined) return;
  const { rawSelector, requirements = [] } = selector;
  if (rawSelector && requirements.length > 0)
    yield invalid(`${at}.rawSelector`, rawSelector, 'may not specified at the same time as requirements');
  if (!rawSelector && requirements.length === 0)
    yield required(`${at}.requirements`, `when ${at} is specified, requirements or rawSelector is required`);
  for (const [{ key, operator, values = [] }, each] of withPaths(requirements, `${at}.requirements`)) {
    yield* ownProblems(key, values, each);
    if ((operator === 'In' || operator === 'NotIn') && values.length === 0)
      yield required(`${each}.values`, "must be specified when `operator` is 'In' or 'NotIn'");
    const takesNone = operator === 'Exists' || operator === 'DoesNotExist';
    if (takesNone && values.length > 0)
      yield forbidden(`${each}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  }
}

function* fieldProblems(key: string, _values: readonly string[], at: string): Iterable<FieldError> {
  if (!key) yield required(`${at}.key`, 'must be specified');
}

function* labelProblems(key: string, values: readonly string[], at: string): Iterable<FieldError> {
  yield* because(`${at}.key`, key, labelKeyErrors(key));
  for (const [value, each] of withPaths(values, `${at}.values`))
    yield* because(each, value, labelValueErrors(value));
}
