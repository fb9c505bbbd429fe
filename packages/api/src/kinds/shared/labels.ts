/** Validates labels, annotations and label selectors (`apimachinery/pkg/apis/meta/v1/validation`). */
import { forbidden, invalid, ratcheted, required, tooLong, withPaths } from '../../field-errors.ts';
import type { LabelSelector } from '../../generated/types.ts';
import { labelValueErrors, qualifiedNameErrors } from '../../names.ts';
import { because, type Errors } from './checks.ts';

const ANNOTATIONS_BYTES_MAX = 256 * 1024;

export function* validateLabels(labels: Readonly<Record<string, string>> | undefined, path: string): Errors {
  for (const [key, value] of Object.entries(labels ?? {})) {
    yield* because(path, key, qualifiedNameErrors(key));
    yield* because(path, value, labelValueErrors(value));
  }
}

export function* validateAnnotations(
  annotations: Readonly<Record<string, string>> | undefined,
  path: string,
): Errors {
  let bytes = 0;
  for (const [key, value] of Object.entries(annotations ?? {})) {
    yield* because(path, key, qualifiedNameErrors(key.toLowerCase()));
    bytes += Buffer.byteLength(key) + Buffer.byteLength(value);
  }
  if (bytes > ANNOTATIONS_BYTES_MAX) yield tooLong(path, ANNOTATIONS_BYTES_MAX);
}

/**
 * Validates the user annotations that are passed to a pod certificate's signer. Each key must have a domain
 * prefix.
 */
export function* validateUserAnnotations(
  annotations: Record<string, string> | undefined,
  field: string,
): Errors {
  for (const key of Object.keys(annotations ?? {}))
    if (!key.includes('/') && qualifiedNameErrors(key.toLowerCase()).length === 0)
      yield invalid(field, key.toLowerCase(), 'must be a domain-prefixed key (such as "acme.io/foo")');
  yield* validateAnnotations(annotations, field);
}

export function* validateLabelSelector(selector: LabelSelector | undefined, path: string): Errors {
  yield* validateLabels(selector?.matchLabels, `${path}.matchLabels`);
  for (const [{ key, operator, values = [] }, at] of withPaths(
    selector?.matchExpressions,
    `${path}.matchExpressions`,
  )) {
    yield* validateOperator(operator, values.length, at);
    yield* because(`${at}.key`, key ?? '', qualifiedNameErrors(key ?? ''));
    for (const [i, value] of values.entries())
      yield* ratcheted(because(`${at}.values[${i}]`, value, labelValueErrors(value)));
  }
}

/**
 * Validates the operators common to label selectors and node selectors: In, NotIn, Exists and DoesNotExist.
 */
export function* validateOperator(operator: string, valueCount: number, path: string): Errors {
  const at = `${path}.values`;
  if (operator === 'In' || operator === 'NotIn') {
    if (valueCount === 0) yield required(at, "must be specified when `operator` is 'In' or 'NotIn'");
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (valueCount > 0)
      yield forbidden(at, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  } else yield invalid(`${path}.operator`, operator ?? '', 'not a valid selector operator');
}

export function isEmptySelector(selector: LabelSelector | undefined): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  return Object.keys(matchLabels).length === 0 && matchExpressions.length === 0;
}
