/**
 * Upstream's validation of a CustomResourceDefinition, in its order
 * (`apiextensions/validation/validation.go`).
 */
import {
  type CustomResourceColumnDefinition,
  type CustomResourceDefinition,
  type CustomResourceDefinitionNames,
  type CustomResourceDefinitionSpec,
  type CustomResourceDefinitionVersion,
  dns1035LabelErrors,
  dns1123SubdomainErrors,
  type FieldError,
  forbidden,
  invalid,
  ratcheted,
  required,
  type SelectableField,
  semanticEqual,
  tooMany,
  unique,
  validateEach,
  withPaths,
} from '@kubelab/api';
import { type Errors, immutable, oneOf } from '@kubelab/api/server';
import { REVIEW_VERSIONS } from '../core/review-version.ts';
import { caBundleProblem, clientConfigErrors, reviewVersionErrors } from '../outbound/client-config.ts';
import { APPROVAL_ANNOTATION, approvalOf } from './approval.ts';
import { isEstablished } from './conditions.ts';
import { hasRules } from './rules.ts';
import type { Schema } from './schema.ts';
import { schemaAt } from './schema-places.ts';
import { validateRules } from './validate-rules.ts';
import { validateStructure } from './validate-structure.ts';

type Version = CustomResourceDefinitionVersion;

const SELECTABLE_FIELDS_MAX = 8;
const WARNING_CHARACTERS_MAX = 256;
const COLUMN_TYPES = ['boolean', 'date', 'integer', 'number', 'string'];
const COLUMN_FORMATS = ['byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password'];

export function* validateDefinition(
  crd: CustomResourceDefinition,
  old: CustomResourceDefinition | undefined,
): Errors {
  const { metadata, spec } = crd;
  if (old === undefined && metadata.name !== `${spec.names.plural}.${spec.group}`)
    yield invalid('metadata.name', metadata.name, 'must be spec.names.plural+"."+spec.group');
  yield* specErrors(crd, old);
  if (old !== undefined) yield* changeErrors(spec, old);
  yield* storedVersionErrors(crd);
  yield* approvalErrors(crd, old);
  if (spec.preserveUnknownFields === true && old?.spec.preserveUnknownFields !== true) {
    const advice =
      'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
    yield invalid('spec.preserveUnknownFields', true, advice);
  }
}

function* specErrors({ spec }: CustomResourceDefinition, old: CustomResourceDefinition | undefined): Errors {
  const { group, scope, versions, names } = spec;
  const groups = dns1123SubdomainErrors(group);
  if (group === '') yield required('spec.group');
  else if (groups.length > 0) yield invalid('spec.group', group, groups.join(','));
  else if (!group.includes('.'))
    yield invalid('spec.group', group, 'should be a domain with at least one dot');
  yield* oneOf('spec.scope', scope, ['Cluster', 'Namespaced']);
  for (const [i, { schema }] of versions.entries())
    if (schema?.openAPIV3Schema === undefined)
      yield* ratcheted([required(`spec.versions[${i}].schema.openAPIV3Schema`)]);

  const [first] = versions;
  const own = PARTS.filter(({ field }) => differsByVersion(versions, field));
  for (const [version, at] of withPaths(versions, 'spec.versions')) {
    yield* wordErrors(version.name, `${at}.name`);
    for (const why of warningErrors(version))
      yield invalid(`${at}.deprecationWarning`, version.deprecationWarning, why);
    for (const { field, check } of own) yield* check(version, `${at}.${field}`, old);
  }
  const shown = versions.map(({ name }) => name);
  if (new Set(shown).size < shown.length)
    yield invalid('spec.versions', shown, 'must contain unique version names');
  if (versions.filter(({ storage }) => storage).length !== 1)
    yield invalid('spec.versions', shown, 'must have exactly one version marked as storage version');
  for (const key of NAMES) if (!names[key]) yield required(`spec.names.${key}`);
  yield* nameErrors(names, 'spec.names');
  for (const { field, shared = field, check } of PARTS.filter((part) => !own.includes(part)))
    if (first !== undefined)
      yield* check(field === 'schema' ? (versions.find(hasStatus) ?? first) : first, `spec.${shared}`, old);
  if ([...selectableLevelErrors(old?.spec.versions ?? [])].length === 0)
    yield* selectableLevelErrors(versions);
  yield* conversionErrors(spec, old);
}

function differsByVersion(versions: readonly Version[], field: keyof Version): boolean {
  return versions.some((one) => !semanticEqual(one[field], versions[0]?.[field]));
}

/** As in upstream, selectable fields must differ between the versions if, and only if, the schemas do. */
function* selectableLevelErrors(versions: readonly Version[]): Errors {
  const areOwn = differsByVersion(versions, 'selectableFields');
  if (areOwn === differsByVersion(versions, 'schema')) return;
  for (const [{ selectableFields = [] }, at] of withPaths(versions, 'spec.versions')) {
    if (selectableFields.length === 0) continue;
    if (!areOwn)
      return yield invalid(
        'spec.selectableFields',
        '',
        'may only be set when validations.schema is included',
      );
    yield invalid(
      `${at}.selectableFields`,
      '',
      'may only be set when `version.schema.openAPIV3Schema` is not included',
    );
  }
}

type PartCheck = (
  version: Version,
  path: string,
  old: CustomResourceDefinition | undefined,
) => Iterable<FieldError>;

/**
 * The per-version fields of a CRD, each with its validation function. If a field has the same value in all
 * versions, its errors are reported directly under `spec`, because that is where upstream's internal type
 * stores such a field.
 */
const PARTS: readonly { field: keyof Version; shared?: string; check: PartCheck }[] = [
  { field: 'schema', shared: 'validation', check: schemaErrors },
  { field: 'subresources', check: scaleErrors },
  {
    field: 'additionalPrinterColumns',
    check: (version, path) => validateEach(version.additionalPrinterColumns, path, columnErrors),
  },
  { field: 'selectableFields', check: selectableErrors },
];

function* warningErrors({ deprecated, deprecationWarning: text }: Version): Generator<string> {
  if (text === undefined) return;
  if (deprecated !== true) {
    yield 'can only be set for deprecated versions';
    return;
  }
  if (Buffer.byteLength(text) > WARNING_CHARACTERS_MAX)
    yield `must be <= ${WARNING_CHARACTERS_MAX} characters long`;
  if (text === '') yield 'must not be an empty string';
  const at = text.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u);
  if (at >= 0) {
    const index = Buffer.byteLength(text.slice(0, at));
    yield `must only contain printable UTF-8 characters; non-printable character found at index ${index}`;
  }
}

/** The keywords, in upstream's spelling, that a root schema may use if the status subresource is enabled. */
const AT_ROOT = [
  'Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength MinLength Pattern MaxItems MinItems',
  'UniqueItems MultipleOf Required Items Properties ExternalDocs Example XPreserveUnknownFields XValidations',
].join(' ');
const ROOT_FIELDS = new Set(AT_ROOT.split(' ').map((name) => name[0]?.toLowerCase() + name.slice(1)))
  .add('x-kubernetes-preserve-unknown-fields')
  .add('x-kubernetes-validations');

function* schemaErrors(version: Version, path: string, old: CustomResourceDefinition | undefined): Errors {
  const schema = version.schema?.openAPIV3Schema;
  if (schema === undefined) return;
  const at = `${path}.openAPIV3Schema`;
  const before = old?.spec.versions.find(({ name }) => name === version.name);
  // An unchanged schema is not validated again, because the limits may have become stricter since it was
  // stored.
  const isUnchanged = before !== undefined && semanticEqual(before.schema, version.schema);
  if (hasStatus(version) && !(isUnchanged && hasStatus(before))) yield* statusRootErrors(schema, at);
  if (isUnchanged) return;
  const found = validateSchema(schema, at);
  if (found.length === 0) return;
  // Ignore errors that the old schema already had, so that users can still change other parts of the schema.
  // Adding the first CEL rule is an exception, because rules can only be checked against a structural schema.
  const known = before?.schema?.openAPIV3Schema;
  if (known === undefined || (hasRules(schema) && !hasRules(known))) return yield* found;
  const had = new Set(validateSchema(known, at).map(({ detail }) => detail));
  yield* found.filter(({ detail }) => !had.has(detail));
}

const hasStatus = ({ subresources }: Version): boolean => subresources?.status !== undefined;

function* statusRootErrors(schema: Schema, at: string): Errors {
  const beside = 'if the status subresource is enabled';
  if (schema.type !== undefined && schema.type !== 'object')
    yield invalid(
      `${at}.type`,
      schema.type,
      `only "object" is allowed as the type at the root of the schema ${beside}`,
    );
  else if (Object.entries(schema).some(([name, value]) => !ROOT_FIELDS.has(name) && isSet(value)))
    yield invalid(at, schema, `only [${AT_ROOT}] fields are allowed at the root of the schema ${beside}`);
}

const isSet = (value: unknown): boolean => value !== undefined && value !== false && value !== '';

function* scaleErrors({ subresources }: Version, path: string): Errors {
  const scale = subresources?.scale;
  if (scale === undefined) return;
  const { specReplicasPath, statusReplicasPath, labelSelectorPath } = scale;
  const check = function* (name: string, value: string, begin: RegExp, under: string): Errors {
    const field = `${path}.scale.${name}`;
    if (value === '') yield required(field);
    else if (!value.startsWith('.'))
      yield invalid(field, value, 'must be a simple json path starting with .');
    else if (!begin.test(value)) yield invalid(field, value, `should be a json path under ${under}`);
  };
  yield* check('specReplicasPath', specReplicasPath ?? '', /^\.spec\./, '.spec');
  yield* check('statusReplicasPath', statusReplicasPath ?? '', /^\.status\./, '.status');
  if (labelSelectorPath)
    yield* check('labelSelectorPath', labelSelectorPath, /^\.(spec|status)\./, 'either .spec or .status');
}

function* columnErrors({ name, type, format, jsonPath }: CustomResourceColumnDefinition, at: string): Errors {
  const types = `must be one of ${COLUMN_TYPES.join(',')}`;
  if (!name) yield required(`${at}.name`);
  if (!type) yield required(`${at}.type`, types);
  else if (!COLUMN_TYPES.includes(type)) yield invalid(`${at}.type`, type, types);
  if (format && !COLUMN_FORMATS.includes(format))
    yield invalid(`${at}.format`, format, `must be one of ${COLUMN_FORMATS.join(',')}`);
  if (!jsonPath) yield required(`${at}.JSONPath`);
  // Upstream does not validate the path any further. A column with an invalid path is just empty.
  else if (!jsonPath.startsWith('.'))
    yield invalid(`${at}.JSONPath`, jsonPath, 'must be a simple json path starting with .');
}

function* selectableErrors(
  { name, schema, selectableFields = [] }: Version,
  path: string,
  old: CustomResourceDefinition | undefined,
): Errors {
  const root = schema?.openAPIV3Schema;
  if (selectableFields.length === 0 || root === undefined) return;
  const seen = new Set<string>();
  for (const [i, { jsonPath }] of selectableFields.entries()) {
    const at = `${path}[${i}].jsonPath`;
    const target = jsonPath ? schemaAt(root, jsonPath) : undefined;
    if (!jsonPath) yield required(at);
    else if (jsonPath.includes('['))
      yield invalid(at, jsonPath, 'is an invalid path: array notation is not allowed');
    else if (target === undefined)
      yield invalid(at, jsonPath, 'is an invalid path: does not refer to a valid field');
    else {
      if (/^\.metadata(\.|$)/.test(jsonPath))
        yield invalid(at, jsonPath, 'must not point to fields in metadata');
      if (!['string', 'boolean', 'integer'].includes(target.type ?? '')) {
        const detail =
          'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.';
        yield invalid(at, jsonPath, detail);
      }
      yield* unique(at, jsonPath, seen);
    }
  }
  const before: readonly SelectableField[] | undefined = old?.spec.versions.find(
    (version) => version.name === name,
  )?.selectableFields;
  if (seen.size > SELECTABLE_FIELDS_MAX && !semanticEqual(before, selectableFields))
    yield tooMany(path, seen.size, SELECTABLE_FIELDS_MAX);
}

const NAMES = ['plural', 'singular', 'kind', 'listKind'] as const;

export function validateDefinitionStatus({ status }: CustomResourceDefinition): Errors {
  return status?.acceptedNames === undefined ? [] : nameErrors(status.acceptedNames, 'status.acceptedNames');
}

function* nameErrors(names: CustomResourceDefinitionNames, path: string): Errors {
  for (const key of NAMES) {
    const name = names[key] ?? '';
    const isKind = key === 'kind' || key === 'listKind';
    const found = name === '' ? [] : dns1035LabelErrors(isKind ? name.toLowerCase() : name);
    const head = isKind ? 'may have mixed case, but should otherwise match: ' : '';
    if (found.length > 0) yield invalid(`${path}.${key}`, name, `${head}${found.join(',')}`);
  }
  yield* validateEach(names.shortNames, `${path}.shortNames`, wordErrors);
  if (names.kind && names.kind === names.listKind)
    yield invalid(`${path}.listKind`, names.listKind, 'kind and listKind may not be the same');
  yield* validateEach(names.categories, `${path}.categories`, wordErrors);
}

function* wordErrors(word: string, field: string): Errors {
  const found = dns1035LabelErrors(word);
  if (found.length > 0) yield invalid(field, word, found.join(','));
}

function* conversionErrors(
  { conversion }: CustomResourceDefinitionSpec,
  old: CustomResourceDefinition | undefined,
): Errors {
  if (conversion === undefined) return;
  const { strategy, webhook } = conversion;
  const config = webhook?.clientConfig;
  const versions = webhook?.conversionReviewVersions ?? [];
  const [configField, versionsField] = [
    'spec.conversion.webhookClientConfig',
    'spec.conversion.conversionReviewVersions',
  ];
  yield* oneOf('spec.conversion.strategy', strategy, ['None', 'Webhook']);
  if (strategy !== 'Webhook') {
    const detail = 'should not be set when strategy is not set to Webhook';
    if (config !== undefined) yield forbidden(configField, detail);
    if (versions.length > 0) yield forbidden(versionsField, detail);
    return;
  }
  if (config === undefined) yield required(configField, 'required when strategy is set to Webhook');
  else {
    yield* clientConfigErrors(config, configField);
    const had = old?.spec.conversion?.webhook?.clientConfig?.caBundle;
    // A CRD that is not yet established may have an invalid CA bundle. Its conditions report the problem.
    const allowsInvalidBundle =
      old === undefined || !isEstablished(old) || (had !== undefined && caBundleProblem(had) !== undefined);
    const problem = config.caBundle && !allowsInvalidBundle ? caBundleProblem(config.caBundle) : undefined;
    if (problem !== undefined) yield invalid(`${configField}.caBundle`, config.caBundle, problem);
  }
  if (versions.length === 0) return yield required(versionsField);
  yield* reviewVersionErrors(versions, versionsField);
  const accepted = old?.spec.conversion?.webhook?.conversionReviewVersions ?? [];
  const isKnown = (version: string): boolean => REVIEW_VERSIONS.includes(version);
  if (!versions.some(isKnown) && (accepted.length === 0 || accepted.some(isKnown)))
    yield invalid(versionsField, versions, `must include at least one of ${REVIEW_VERSIONS.join(', ')}`);
}

function* changeErrors(spec: CustomResourceDefinitionSpec, old: CustomResourceDefinition): Errors {
  // These fields determine where and how objects are stored, so they cannot be changed.
  if (isEstablished(old)) {
    yield* immutable('spec.scope', spec.scope, old.spec.scope);
    yield* immutable('spec.names.kind', spec.names.kind, old.spec.names.kind);
  }
  yield* immutable('spec.group', spec.group, old.spec.group);
  yield* immutable('spec.names.plural', spec.names.plural, old.spec.names.plural);
}

function* storedVersionErrors({ spec, status }: CustomResourceDefinition): Errors {
  const stored = status?.storedVersions ?? [];
  if (stored.length === 0)
    yield invalid('status.storedVersions', stored, 'must have at least one stored version');
  else
    for (const { name, storage } of spec.versions)
      if (storage && !stored.includes(name))
        yield invalid('status.storedVersions', stored, `must have the storage version ${name}`);
  for (const [i, version] of stored.entries()) {
    if (spec.versions.some(({ name }) => name === version)) continue;
    const detail =
      `missing from spec.versions; ${version} was previously a storage version, and must remain in spec.versions until a ` +
      `storage migration ensures no data remains persisted in ${version} and removes ${version} from status.storedVersions`;
    yield invalid(`status.storedVersions[${i}]`, version, detail);
  }
}

function* approvalErrors(crd: CustomResourceDefinition, old: CustomResourceDefinition | undefined): Errors {
  const approval = approvalOf(crd);
  if (approval === undefined || (old !== undefined && approvalOf(old)?.reason === approval.reason)) return;
  const field = `metadata.annotations[${APPROVAL_ANNOTATION}]`;
  if (approval.reason === 'MissingAnnotation') yield required(field, approval.message);
  if (approval.reason === 'InvalidAnnotation')
    yield invalid(field, crd.metadata.annotations?.[APPROVAL_ANNOTATION], approval.message);
}

/**
 * Validates a custom resource's schema. It must be structural and have valid defaults. Its CEL rules must
 * compile and stay within the cost limits.
 */
function validateSchema(schema: Schema, path: string): FieldError[] {
  const errors = validateStructure(schema, path);
  return errors.length > 0 ? errors : validateRules(schema, path);
}
