/** Upstream's validation of admission policies and their bindings. */
import {
  dns1035LabelErrors,
  dns1123SubdomainErrors,
  duplicate,
  type FieldError,
  forbidden,
  invalid,
  type MutatingAdmissionPolicy,
  type MutatingAdmissionPolicyBinding,
  type ParamKind,
  type ParamRef,
  pathSegmentErrors,
  qualifiedNameErrors,
  required,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
  type Variable,
  withPaths,
} from '@kubelab/api';
import { because, type Errors, oneOf, optionalOneOf, validateLabelSelector } from '@kubelab/api/server';
import { environmentOf, type ExpressionScope } from '../expressions.ts';
import { mutationType } from './compile.ts';
import { conditionErrors, expressionErrors, matchErrors } from './validate-matching.ts';

const AUDIT_ANNOTATIONS_MAX = 20;
const VALUE_EXPRESSION_BYTES_MAX = 5 * 1024;
const REASONS = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];
const MUTATING_OPERATIONS = ['*', 'CONNECT', 'CREATE', 'UPDATE'];
const WORDS_OF_CEL = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

type Spec = NonNullable<ValidatingAdmissionPolicy['spec'] | MutatingAdmissionPolicy['spec']>;

/** Validates the fields that mutating and validating policies share. */
function* commonErrors(spec: Spec): Errors {
  const { failurePolicy, paramKind, matchConstraints, matchConditions } = spec;
  yield* optionalOneOf('spec.failurePolicy', failurePolicy, ['Fail', 'Ignore']);
  if (paramKind !== undefined) yield* paramKindErrors(paramKind, 'spec.paramKind');
  if (matchConstraints === undefined) yield required('spec.matchConstraints');
  else {
    yield* matchErrors(matchConstraints, 'spec.matchConstraints');
    if ((matchConstraints.resourceRules ?? []).length === 0)
      yield required('spec.matchConstraints.resourceRules');
  }
  const environment = environmentOf({ hasParams: paramKind !== undefined });
  yield* conditionErrors(matchConditions, 'spec.matchConditions', environment);
}

function* paramKindErrors({ apiVersion = '', kind = '' }: ParamKind, at: string): Errors {
  const field = `${at}.apiVersion`;
  const parts = apiVersion.split('/');
  const [group, version] = parts.length === 1 ? ['', parts[0] ?? ''] : [parts[0] ?? '', parts[1] ?? ''];
  const groups = group === '' ? [] : dns1123SubdomainErrors(group);
  const versions = version === '' ? [] : dns1035LabelErrors(version);
  if (apiVersion === '') yield required(field);
  else if (parts.length > 2)
    yield invalid(field, apiVersion, `unexpected GroupVersion string: ${apiVersion}`);
  else {
    if (groups.length > 0) yield invalid(field, group, groups.join(','));
    if (version === '') yield invalid(field, apiVersion, 'version must be specified');
    else if (versions.length > 0) yield invalid(field, version, versions.join(','));
  }
  const kinds = dns1035LabelErrors(kind.toLowerCase());
  if (kind === '') yield required(`${at}.kind`);
  else if (kinds.length > 0)
    yield invalid(`${at}.kind`, kind, `may have mixed case, but should otherwise match: ${kinds.join(',')}`);
}

export function* validatingPolicyErrors({ metadata, spec }: ValidatingAdmissionPolicy): Errors {
  const { validations = [], auditAnnotations = [], variables = [] } = spec;
  yield* commonErrors(spec);
  const hasParams = spec.paramKind !== undefined;
  const { scope, problems } = withVariables({ hasParams }, variables);
  yield* problems;
  const environment = environmentOf(scope);
  const ofMessages = environmentOf({ ...scope, hasAuthorizer: false });
  if (validations.length === 0 && auditAnnotations.length === 0) {
    const detail = 'validations or auditAnnotations must contain at least one item';
    yield required('spec.validations', detail);
    yield required('spec.auditAnnotations', detail);
  }
  for (const [validation, at] of withPaths(validations, 'spec.validations')) {
    const { expression, messageExpression = '', message = '', reason } = validation;
    const missing = 'expression is not specified';
    yield* expressionErrors(environment, expression, `${at}.expression`, { types: ['bool'], missing });
    if (messageExpression !== '' && messageExpression.trim() === '')
      yield invalid(`${at}.messageExpression`, messageExpression, 'must be non-empty if specified');
    else if (messageExpression !== '')
      yield* expressionErrors(ofMessages, messageExpression, `${at}.messageExpression`, {
        types: ['string'],
      });
    if (message !== '' && message.trim() === '')
      yield invalid(`${at}.message`, message, 'must be non-empty if specified');
    else if (/[\n\r]/.test(message.trim()))
      yield invalid(`${at}.message`, message, 'must not contain line breaks');
    yield* optionalOneOf(`${at}.reason`, reason, REASONS);
  }
  if (auditAnnotations.length > AUDIT_ANNOTATIONS_MAX) {
    const detail = `must not have more than ${AUDIT_ANNOTATIONS_MAX} auditAnnotations`;
    yield invalid('spec.auditAnnotations', auditAnnotations, detail);
  }
  for (const [i, { key, valueExpression = '' }] of auditAnnotations.entries()) {
    const at = `spec.auditAnnotations[${i}]`;
    const name = `${metadata.name}/${key}`;
    for (const why of qualifiedNameErrors(name)) yield invalid(`${at}.key`, name, why);
    if (Buffer.byteLength(valueExpression.trim()) > VALUE_EXPRESSION_BYTES_MAX)
      yield required(
        `${at}.valueExpression`,
        `must not exceed ${VALUE_EXPRESSION_BYTES_MAX} bytes in length`,
      );
    else {
      const missing = 'valueExpression is not specified';
      const types = ['string', 'null_type'];
      yield* expressionErrors(environment, valueExpression, `${at}.valueExpression`, { types, missing });
    }
    if (auditAnnotations.findIndex((one) => one.key === key) < i) yield duplicate(`${at}.key`, key);
  }
}

export function* mutatingPolicyErrors({ spec }: MutatingAdmissionPolicy): Errors {
  const { mutations = [], variables = [], matchConstraints, reinvocationPolicy } = spec;
  yield* commonErrors(spec);
  yield* operationErrors(matchConstraints, 'spec.matchConstraints');
  const hasParams = spec.paramKind !== undefined;
  const { scope, problems } = withVariables({ hasParams }, variables);
  yield* problems;
  const environment = environmentOf({ ...scope, structType: mutationType });
  if (mutations.length === 0) yield required('spec.mutations', 'mutations must contain at least one item');
  for (const [{ patchType, jsonPatch, applyConfiguration }, at] of withPaths(mutations, 'spec.mutations')) {
    yield* oneOf(`${at}.patchType`, patchType, ['ApplyConfiguration', 'JSONPatch']);
    if (patchType !== 'JSONPatch' && patchType !== 'ApplyConfiguration') continue;
    const given = { jsonPatch, applyConfiguration };
    const [used, other, type] =
      patchType === 'JSONPatch'
        ? (['jsonPatch', 'applyConfiguration', 'list(JSONPatch)'] as const)
        : (['applyConfiguration', 'jsonPatch', 'Object'] as const);
    if (given[used] === undefined)
      yield required(`${at}.${used}`, `must be specified when patchType is ${patchType}`);
    else
      yield* expressionErrors(environment, given[used].expression, `${at}.${used}.expression`, {
        types: [type],
      });
    if (given[other] !== undefined)
      yield invalid(`${at}.${other}`, `{${other}}`, `must not be specified when patchType is ${patchType}`);
  }
  yield* oneOf('spec.reinvocationPolicy', reinvocationPolicy, ['IfNeeded', 'Never']);
}

function* operationErrors(match: Spec['matchConstraints'], at: string): Errors {
  for (const { operations = [] } of match?.resourceRules ?? [])
    for (const operation of operations)
      yield* optionalOneOf(`${at}.resourceRules.operations`, operation, MUTATING_OPERATIONS);
}

/**
 * Validates the variables and adds them to the scope. Variables whose expression is invalid are omitted, so
 * that each mistake is reported only once.
 */
function withVariables(
  scope: ExpressionScope,
  variables: readonly Variable[],
): { readonly scope: ExpressionScope; readonly problems: readonly FieldError[] } {
  const known: Variable[] = [];
  const problems: FieldError[] = [];
  for (const [i, variable] of variables.entries()) {
    const { name, expression } = variable;
    const at = `spec.variables[${i}]`;
    if (!name?.trim()) problems.push(required(`${at}.name`, 'name is not specified'));
    else if (!/^[A-Za-z_]\w*$/.test(name) || WORDS_OF_CEL.has(name))
      problems.push(invalid(`${at}.name`, name, 'must be a valid CEL identifier'));
    const environment = environmentOf({ ...scope, variables: known });
    const missing = 'expression is not specified';
    const found = [...expressionErrors(environment, expression, `${at}.expression`, { missing })];
    problems.push(...found);
    if (found.length === 0) known.push(variable);
  }
  return { problems, scope: { ...scope, variables: known } };
}

const REPEATED =
  'repeating the same validation failure information in the API response and headers serves no purpose';

export function* validatingBindingErrors(binding: ValidatingAdmissionPolicyBinding): Errors {
  yield* bindingErrors(binding);
  const actions = binding.spec.validationActions ?? [];
  const field = 'spec.validationActions';
  for (const [i, action] of actions.entries()) {
    yield* optionalOneOf(`${field}[${i}]`, action, ['Audit', 'Deny', 'Warn']);
    if (actions.indexOf(action) < i) yield duplicate(`${field}[${i}]`, action);
  }
  if (actions.includes('Deny') && actions.includes('Warn'))
    yield invalid(field, actions, `must not contain both Deny and Warn (${REPEATED})`);
  if (actions.length === 0) yield required(field);
}

export function* mutatingBindingErrors(binding: MutatingAdmissionPolicyBinding): Errors {
  yield* bindingErrors(binding);
  yield* operationErrors(binding.spec.matchResources, 'spec.matchResources');
}

function* bindingErrors({ spec }: ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding): Errors {
  const { policyName = '', paramRef, matchResources } = spec;
  if (policyName === '') yield required('spec.policyName');
  else yield* because('spec.policyName', policyName, dns1123SubdomainErrors(policyName));
  if (paramRef !== undefined) yield* paramRefErrors(paramRef, 'spec.paramRef');
  yield* matchErrors(matchResources, 'spec.matchResources');
}

function* paramRefErrors(
  { name = '', selector, parameterNotFoundAction: action }: ParamRef,
  at: string,
): Errors {
  const exclusive = 'name and selector are mutually exclusive';
  if (name !== '') for (const why of pathSegmentErrors(name)) yield invalid(`${at}.name`, name, why);
  if (name !== '' && selector !== undefined) yield forbidden(`${at}.name`, exclusive);
  if (selector !== undefined) yield* validateLabelSelector(selector, `${at}.selector`);
  if (name !== '' && selector !== undefined) yield forbidden(`${at}.selector`, exclusive);
  if (name === '' && selector === undefined) yield required(at, 'one of name or selector must be specified');
  yield* oneOf(`${at}.parameterNotFoundAction`, action, ['Deny', 'Allow']);
}
