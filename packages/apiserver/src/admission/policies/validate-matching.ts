/** Validates the rules, selectors and match conditions of webhooks and policies, as upstream does. */
import {
  duplicate,
  type FieldError,
  invalid,
  type MatchCondition,
  type MatchResources,
  type NamedRuleWithOperations,
  pathSegmentErrors,
  qualifiedNameErrors,
  required,
  type RuleWithOperations,
  tooMany,
  validateEach,
} from '@kubelab/api';
import { optionalOneOf, validateLabelSelector } from '@kubelab/api/server';
import { type Environment, formatType } from '@kubelab/cel';
import { attempt } from '@kubelab/component-base';
import { expressionProblems } from '../../core/expression-problems.ts';

const CONDITIONS_MAX = 64;
const OPERATIONS = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];
const SCOPES = ['*', 'Cluster', 'Namespaced'];
const MATCH_POLICIES = ['Equivalent', 'Exact'];

export function* ruleErrors(
  { operations = [], apiGroups = [], apiVersions = [], resources = [], scope }: RuleWithOperations,
  at: string,
): Generator<FieldError> {
  const several = (field: string, values: readonly string[], what: string): FieldError[] => {
    if (values.length === 0) return [required(`${at}.${field}`)];
    if (values.length === 1 || !values.includes('*')) return [];
    return [invalid(`${at}.${field}`, values, `if '*' is present, must not specify other ${what}`)];
  };
  yield* several('operations', operations, 'operations');
  for (const [i, operation] of operations.entries())
    yield* optionalOneOf(`${at}.operations[${i}]`, operation, OPERATIONS);
  yield* several('apiGroups', apiGroups, 'API groups');
  yield* several('apiVersions', apiVersions, 'API versions');
  for (const [i, version] of apiVersions.entries())
    if (version === '') yield required(`${at}.apiVersions[${i}]`);
  yield* resourceErrors(resources, `${at}.resources`);
  yield* optionalOneOf(`${at}.scope`, scope, SCOPES);
}

function* resourceErrors(resources: readonly string[], at: string): Generator<FieldError> {
  if (resources.length === 0) yield required(at);
  const [whole, everywhere] = [new Set<string>(), new Set<string>()];
  for (const [i, name] of resources.entries()) {
    if (name === '') yield required(`${at}[${i}]`);
    const [resource = '', subresource] = name.split(/\/(.*)/s);
    if (subresource === undefined) continue;
    if (whole.has(resource))
      yield invalid(`${at}[${i}]`, name, `if '${resource}/*' is present, must not specify ${name}`);
    if (everywhere.has(subresource))
      yield invalid(`${at}[${i}]`, name, `if '*/${subresource}' is present, must not specify ${name}`);
    if (subresource === '*') whole.add(resource);
    if (resource === '*') everywhere.add(subresource);
  }
  if (resources.length > 1 && resources.includes('*/*'))
    yield invalid(at, resources, "if '*/*' is present, must not specify other resources");
  const plain = resources.filter((name) => name !== '' && !name.includes('/'));
  // Like upstream, do not report this error if `*` is the last entry in `plain`.
  if (plain.includes('*') && plain.at(-1) !== '*')
    yield invalid(at, resources, "if '*' is present, must not specify other resources without subresources");
}

export function* matchErrors(match: MatchResources | undefined, at: string): Generator<FieldError> {
  if (match === undefined) return;
  yield* optionalOneOf(`${at}.matchPolicy`, match.matchPolicy, MATCH_POLICIES);
  yield* selectorErrors(match, at);
  for (const field of ['resourceRules', 'excludeResourceRules'] as const)
    yield* validateEach(match[field], `${at}.${field}`, namedRuleErrors);
}

export function* selectorErrors(
  { namespaceSelector, objectSelector }: Pick<MatchResources, 'namespaceSelector' | 'objectSelector'>,
  at: string,
): Generator<FieldError> {
  yield* validateLabelSelector(namespaceSelector, `${at}.namespaceSelector`);
  yield* validateLabelSelector(objectSelector, `${at}.objectSelector`);
}

function* namedRuleErrors(rule: NamedRuleWithOperations, at: string): Generator<FieldError> {
  const names = rule.resourceNames ?? [];
  for (const [i, name] of names.entries()) {
    const field = `${at}.resourceNames[${i}]`;
    for (const why of pathSegmentErrors(name)) yield invalid(field, name, why);
    if (names.indexOf(name) < i) yield duplicate(field, name);
  }
  yield* ruleErrors(rule, at);
}

export function* conditionErrors(
  conditions: readonly MatchCondition[] = [],
  at: string,
  environment: Environment,
): Generator<FieldError> {
  if (conditions.length > CONDITIONS_MAX) yield tooMany(at, conditions.length, CONDITIONS_MAX);
  for (const [i, { name, expression }] of conditions.entries()) {
    const field = `${at}[${i}].name`;
    yield* expressionErrors(environment, expression?.trim(), `${at}[${i}].expression`, { types: ['bool'] });
    if (!name) yield required(field);
    else for (const why of qualifiedNameErrors(name)) yield invalid(field, name, why);
    if (name && conditions.findIndex((one) => one.name === name) < i) yield duplicate(field, name);
  }
}

/**
 * Checks that the expression compiles and, if `types` is given, that its result has exactly one of those
 * types. A field of `object` has the type `dyn`, so it is not enough on its own.
 */
export function* expressionErrors(
  environment: Environment,
  source: string | undefined,
  field: string,
  { types = [], missing = '' }: { readonly types?: readonly string[]; readonly missing?: string } = {},
): Generator<FieldError> {
  if (!source?.trim()) return yield required(field, missing);
  const program = attempt(() => environment.compile(source));
  if (program === undefined) return yield* expressionProblems(source, field, environment);
  const type = program.type.kind === 'null' ? 'null_type' : formatType(program.type);
  if (types.length === 0 || types.includes(type)) return;
  const wanted = types.length === 1 ? types[0] : `one of [${types.join(' ')}]`;
  yield invalid(field, source, `must evaluate to ${wanted} but got ${type}`);
}
