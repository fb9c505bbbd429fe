/**
 * Validation errors that refer to one field of an object, with upstream's texts
 * (`k8s.io/apimachinery/pkg/util/validation/field`).
 */
import type { Feature } from '@kubelab/component-base/known-features';

/** The possible values of `Status.details.causes[].reason` for an invalid object. */
export type FieldErrorType = keyof typeof TITLES;

export interface FieldError {
  readonly type: FieldErrorType;
  /** The path in the usual form: `spec.containers[0].image`. */
  readonly field: string;
  readonly badValue?: unknown;
  readonly detail?: string | undefined;
  /** See `ratcheted`. */
  readonly isRatcheted?: boolean;
  /** See `ifEnabled`. */
  readonly gate?: { readonly name: Feature; readonly isEnabled: boolean };
}

const TITLES = {
  FieldValueNotFound: 'Not found',
  FieldValueRequired: 'Required value',
  FieldValueDuplicate: 'Duplicate value',
  FieldValueInvalid: 'Invalid value',
  FieldValueNotSupported: 'Unsupported value',
  FieldValueForbidden: 'Forbidden',
  FieldValueTooLong: 'Too long',
  FieldValueTooShort: 'Too short',
  FieldValueTooMany: 'Too many',
  FieldValueTooFew: 'Too few',
  FieldValueTypeInvalid: 'Invalid value',
  InternalError: 'Internal error',
};

/** Types whose message does not contain the invalid value. */
const WITHOUT_VALUE: ReadonlySet<FieldErrorType> = new Set([
  'FieldValueRequired',
  'FieldValueForbidden',
  'FieldValueTooLong',
  'FieldValueTooShort',
  'InternalError',
]);

export function required(field: string, detail = ''): FieldError {
  return { type: 'FieldValueRequired', field, detail };
}

export function invalid(field: string, badValue: unknown, detail: string): FieldError {
  return { type: 'FieldValueInvalid', field, badValue, detail };
}

export function typeInvalid(field: string, badValue: unknown, detail: string): FieldError {
  return { type: 'FieldValueTypeInvalid', field, badValue, detail };
}

export function notSupported(field: string, badValue: unknown, supported: Iterable<string>): FieldError {
  const values = [...supported].map((value) => JSON.stringify(value));
  const detail = values.length > 0 ? `supported values: ${values.join(', ')}` : '';
  return { type: 'FieldValueNotSupported', field, badValue, detail };
}

export function duplicate(field: string, badValue: unknown): FieldError {
  return { type: 'FieldValueDuplicate', field, badValue };
}

export function forbidden(field: string, detail: string): FieldError {
  return { type: 'FieldValueForbidden', field, detail };
}

export function tooLong(field: string, bytesMax: number): FieldError {
  const unit = bytesMax === 1 ? 'byte' : 'bytes';
  return { type: 'FieldValueTooLong', field, detail: `may not be more than ${bytesMax} ${unit}` };
}

export function tooMany(field: string, count: number, countMax: number): FieldError {
  const unit = countMax === 1 ? 'item' : 'items';
  return {
    type: 'FieldValueTooMany',
    field,
    badValue: count,
    detail: `must have at most ${countMax} ${unit}`,
  };
}

export function tooShort(field: string, lengthMin: number): FieldError {
  const unit = lengthMin === 1 ? 'character' : 'characters';
  return { type: 'FieldValueTooShort', field, detail: `must be at least ${lengthMin} ${unit}` };
}

export function tooFew(field: string, count: number, countMin: number): FieldError {
  const unit = countMin === 1 ? 'item' : 'items';
  return {
    type: 'FieldValueTooFew',
    field,
    badValue: count,
    detail: `must have at least ${countMin} ${unit}`,
  };
}

export function fieldNotFound(field: string, badValue: unknown): FieldError {
  return { type: 'FieldValueNotFound', field, badValue };
}

/** Pairs each item of an optional list with its field path, such as `spec.ports[0]`. */
export function withPaths<T>(list: readonly T[] | undefined, path: string): [item: T, path: string][] {
  return (list ?? []).map((item, index) => [item, `${path}[${index}]`]);
}

/** Runs `validate` on each item, and yields the resulting errors or warnings. */
export function* validateEach<T, Finding>(
  list: readonly T[] | undefined,
  path: string,
  validate: (item: T, path: string) => Iterable<Finding>,
): Iterable<Finding> {
  for (const [item, at] of withPaths(list, path)) yield* validate(item, at);
}

/** Yields a Duplicate error if `value` is already in `seen`, and then adds it to `seen`. */
export function* unique<T>(field: string, value: T, seen: Set<T>): Iterable<FieldError> {
  if (seen.has(value)) yield duplicate(field, value);
  seen.add(value);
}

/**
 * Marks errors that do not reject an update if the stored object already breaks the same rule. Use it for
 * rules that are newer than some stored objects, which must stay updatable. The rule itself does not need to
 * see the stored object.
 */
export function* ratcheted(errors: Iterable<FieldError>): Iterable<FieldError> {
  for (const error of errors) yield { ...error, isRatcheted: true };
}

/**
 * Leaves out the `ratcheted` errors whose rule the stored object breaks too. `ofStored` is only called if
 * there is such an error.
 */
export function withoutRatcheted(errors: FieldError[], ofStored: () => readonly FieldError[]): FieldError[] {
  if (!errors.some(({ isRatcheted }) => isRatcheted)) return errors;
  const ruleOf = ({ field, detail }: FieldError) => `${field.replaceAll(/\[\d+\]/g, '')} ${detail}`;
  const broken = new Set(ofStored().map(ruleOf));
  return errors.filter((error) => !error.isRatcheted || !broken.has(ruleOf(error)));
}

/**
 * Marks errors that only count if a feature gate is enabled. The rule itself does not need to see the gates.
 */
export function* ifEnabled(name: Feature, errors: Iterable<FieldError>): Iterable<FieldError> {
  for (const error of errors) yield { ...error, gate: { name, isEnabled: true } };
}

/** Marks errors that only count if a feature gate is disabled. */
export function* unlessEnabled(name: Feature, errors: Iterable<FieldError>): Iterable<FieldError> {
  for (const error of errors) yield { ...error, gate: { name, isEnabled: false } };
}

/** Used as `badValue` if the value is too long to be repeated in the message. */
export const OMITTED = Symbol('omitted');

/** Formats an error without its field path, as used in the causes of a Status. */
export function fieldErrorBody(error: FieldError): string {
  const title = TITLES[error.type];
  const isShort = WITHOUT_VALUE.has(error.type) || error.badValue === OMITTED;
  const head = isShort ? title : `${title}: ${valueText(error.badValue)}`;
  return error.detail ? `${head}: ${error.detail}` : head;
}

/**
 * Formats an error with its field path, such as `spec.replicas: Invalid value: -1: must be greater than or
 * equal to 0`.
 */
export function fieldErrorMessage(error: FieldError): string {
  return `${error.field}: ${fieldErrorBody(error)}`;
}

/**
 * Formats a list of errors. A single message is returned unchanged; several are deduplicated and joined as
 * `[a, b]`.
 */
export function fieldErrorsMessage(list: readonly FieldError[]): string {
  return aggregateMessages(list.map(fieldErrorMessage));
}

/** Joins error messages like upstream's `Aggregate.Error()`. */
export function aggregateMessages(messages: readonly string[]): string {
  const distinct = [...new Set(messages)];
  return distinct.length === 1 ? (distinct[0] ?? '') : `[${distinct.join(', ')}]`;
}

/**
 * Formats a value: strings with quotes, numbers and booleans without, everything else as JSON, and missing
 * values as `null`.
 */
function valueText(value: unknown): string {
  return JSON.stringify(value) ?? 'null';
}
