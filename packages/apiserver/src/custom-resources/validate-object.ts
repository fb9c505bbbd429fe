/** Validates a custom object: against its schema, the paths of its scale subresource, and its CEL rules. */
import {
  type CustomResourceSubresourceScale,
  type FieldError,
  fieldErrorMessage,
  invalid,
  ownValue,
} from '@kubelab/api';
import { type Errors, isObject, type KindRules } from '@kubelab/api/server';
import { embeddedErrors } from './embedded.ts';
import { checkRules, hasRules } from './rules.ts';
import { propertyOf, type Schema, shownPath } from './schema.ts';
import { duplicatesIn, validateValue } from './validate.ts';

/**
 * Validation errors that prevent CEL rules from running, because a value may not have the type that the rules
 * expect.
 */
const BLOCKING: ReadonlySet<FieldError['type']> = new Set([
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
] as const);

const NOT_CHECKED = invalid(
  shownPath(''),
  null,
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation',
);

const REPLICAS_MAX = 2 ** 31 - 1;

export function validatorOf(
  schema: Schema,
  scale: CustomResourceSubresourceScale | undefined,
): NonNullable<KindRules['validate']> {
  return (object, old, subresource, { warn }) => {
    const isStatus = subresource === 'status';
    const found = isStatus ? statusErrors(schema, object, old) : objectErrors(schema, object, old);
    if (scale !== undefined) found.push(...scaleErrors(scale, object, old));
    // Duplicates are only rejected if the stored object has none, because the list type may have been added
    // to the schema later.
    const duplicates = [...duplicatesIn(schema, object, '')];
    if (duplicates.length > 0 && duplicatesIn(schema, old, '').next().done === true)
      found.push(...duplicates);
    if (!hasRules(schema)) return found;
    const isBlocked = found.some(({ type }) => BLOCKING.has(type));
    return [...found, ...(isBlocked ? [NOT_CHECKED] : checkRules(schema, object, old, warn))];
  };
}

function objectErrors(schema: Schema, object: object, old: object | undefined): FieldError[] {
  // As in upstream, `apiVersion` and `kind` never count as unchanged, so the root object never does either.
  const found = validateValue(schema, object, '', old && { ...old, apiVersion: null, kind: null });
  const embedded = [...embeddedErrors(schema, object, '')];
  if (embedded.length === 0) return found;
  // Errors that the stored object already has must not block its updates.
  const known = new Set([...embeddedErrors(schema, old, '')].map(fieldErrorMessage));
  return [...found, ...embedded.filter((error) => !known.has(fieldErrorMessage(error)))];
}

function statusErrors(schema: Schema, object: object, old: object | undefined): FieldError[] {
  const [ofStatus, status] = [propertyOf(schema, 'status'), valueAt(object, '.status')];
  if (ofStatus === undefined || status === undefined) return [];
  return validateValue(ofStatus, status, '', valueAt(old, '.status')).map((error) => ({
    ...error,
    field: error.field === shownPath('') ? 'status' : `status.${error.field}`,
  }));
}

/** Checks that the changed fields fit into a Scale. */
function* scaleErrors(
  scale: CustomResourceSubresourceScale,
  object: object,
  old: object | undefined,
): Errors {
  const { specReplicasPath, statusReplicasPath, labelSelectorPath } = scale;
  for (const path of [specReplicasPath, statusReplicasPath, labelSelectorPath ?? '']) {
    const value = valueAt(object, path);
    if (path === '' || value === undefined || value === valueAt(old, path)) continue;
    const wrongType = (wanted: string) =>
      `${path} accessor error: ${JSON.stringify(value)} is of the type ${typeof value}, expected ${wanted}`;
    if (path === labelSelectorPath) {
      if (typeof value !== 'string') yield invalid(path, '', wrongType('string'));
    } else if (typeof value !== 'bigint' && !Number.isInteger(value))
      yield invalid(path, 0, wrongType('int64'));
    else if (Number(value) < 0) yield invalid(path, value, 'should be a non-negative integer');
    else if (Number(value) > REPLICAS_MAX)
      yield invalid(path, value, `should be less than or equal to ${REPLICAS_MAX}`);
  }
}

/** Returns the value at a path such as `.spec.replicas`. */
function valueAt(object: unknown, path: string): unknown {
  const names = path.split('.').slice(1);
  return names.reduce((value, name) => (isObject(value) ? ownValue(value, name) : undefined), object);
}
