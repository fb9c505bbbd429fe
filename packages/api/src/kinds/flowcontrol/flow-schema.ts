import {
  type FieldError,
  forbidden,
  invalid,
  notSupported,
  required,
  validateEach,
  withPaths,
} from '../../field-errors.ts';
import type {
  FlowcontrolV1Subject,
  FlowSchema,
  NonResourcePolicyRule,
  ResourcePolicyRule,
} from '../../generated/types.ts';
import { ownValue } from '../../helpers/own-value.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { dns1123LabelErrors } from '../../names.ts';
import { dnsLabel, dnsSubdomain, type Errors, oneOf } from '../shared/checks.ts';
import { NONE, withNameAndAge } from '../shared/table.ts';
import { validateConditionTypes } from './conditions.ts';

/** A FlowSchema assigns matching requests to a priority level. */
export const flowSchemaRules: KindRules<FlowSchema> = {
  statusIgnores: CLIENT_METADATA,
  applyDefaults: defaultFlowSchema,
  desiredState: ({ spec }) => spec,
  validate: validateFlowSchema,
  validateStatus: validateConditionTypes,
  printer: {
    // As in upstream, rows are sorted by matching precedence.
    order: (a, b) => (a.spec?.matchingPrecedence ?? 0) - (b.spec?.matchingPrecedence ?? 0),
    ...withNameAndAge<FlowSchema>(
      ['Name', 'PriorityLevel', 'MatchingPrecedence', 'DistinguisherMethod', 'Age', 'MissingPL'],
      ({ spec, status }) => {
        const dangling = status?.conditions?.find(({ type }) => type === 'Dangling');
        return [
          spec?.priorityLevelConfiguration?.name ?? '',
          spec?.matchingPrecedence ?? 0,
          spec?.distinguisherMethod?.type ?? NONE,
          dangling === undefined ? '?' : (dangling.status ?? ''),
        ];
      },
    ),
  },
};

function defaultFlowSchema(schema: FlowSchema): void {
  if (schema.spec !== undefined) schema.spec.matchingPrecedence ||= 1000;
}

const PRECEDENCE_MAX = 10_000;
const VERBS = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch'];

const EVERYTHING = {
  resourceRules: [
    { verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'], clusterScope: true },
  ],
  nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
};
const groups = (...names: string[]) => names.map((name) => ({ kind: 'Group', group: { name } }));

/** These FlowSchemas cannot be changed, because they guarantee that every request matches a schema. */
const MANDATORY_FLOW_SCHEMAS: Readonly<Record<string, FlowSchema['spec']>> = {
  exempt: {
    priorityLevelConfiguration: { name: 'exempt' },
    matchingPrecedence: 1,
    rules: [{ subjects: groups('system:masters'), ...EVERYTHING }],
  },
  'catch-all': {
    priorityLevelConfiguration: { name: 'catch-all' },
    matchingPrecedence: PRECEDENCE_MAX,
    distinguisherMethod: { type: 'ByUser' },
    rules: [{ subjects: groups('system:unauthenticated', 'system:authenticated'), ...EVERYTHING }],
  },
};

function* validateFlowSchema({ metadata, spec }: FlowSchema): Errors {
  const precedence = spec?.matchingPrecedence ?? 0;
  const path = 'spec.matchingPrecedence';
  if (precedence <= 0) yield invalid(path, precedence, 'must be a positive value');
  else if (precedence > PRECEDENCE_MAX)
    yield invalid(path, precedence, `must not be greater than ${PRECEDENCE_MAX}`);
  else if (precedence === 1 && metadata.name !== 'exempt')
    yield invalid(path, precedence, "only the schema named 'exempt' may have matchingPrecedence 1");
  const method = spec?.distinguisherMethod;
  if (method !== undefined)
    yield* oneOf('spec.distinguisherMethod.type', method.type, ['ByNamespace', 'ByUser']);
  const level = spec?.priorityLevelConfiguration?.name;
  if (!level) yield required('spec.priorityLevelConfiguration.name', 'must reference a priority level');
  else yield* dnsSubdomain('spec.priorityLevelConfiguration.name', level);
  for (const [rule, at] of withPaths(spec?.rules, 'spec.rules')) {
    const { subjects = [], resourceRules = [], nonResourceRules = [] } = rule as Partial<typeof rule>;
    if (subjects.length === 0) yield required(`${at}.subjects`, 'subjects must contain at least one value');
    yield* validateEach(subjects, `${at}.subjects`, validateSubject);
    if (resourceRules.length === 0 && nonResourceRules.length === 0)
      yield required(at, 'at least one of resourceRules and nonResourceRules has to be non-empty');
    yield* validateEach(resourceRules, `${at}.resourceRules`, validateResourceRule);
    yield* validateEach(nonResourceRules, `${at}.nonResourceRules`, validatePathRule);
  }
  const fixed = ownValue(MANDATORY_FLOW_SCHEMAS, metadata.name);
  if (fixed !== undefined && !semanticEqual(spec, fixed))
    yield invalid('spec', spec, `spec of '${metadata.name}' must equal the fixed value`);
}

const SUBJECTS = { ServiceAccount: 'serviceAccount', User: 'user', Group: 'group' } as const;

function* validateSubject(subject: FlowcontrolV1Subject, path: string): Errors {
  if (!Object.hasOwn(SUBJECTS, subject.kind ?? '')) {
    yield notSupported(`${path}.kind`, subject.kind ?? '', Object.keys(SUBJECTS).toSorted());
    return;
  }
  for (const [kind, field] of Object.entries(SUBJECTS)) {
    const value = subject[field];
    if (kind !== subject.kind) {
      if (value !== undefined)
        yield forbidden(`${path}.${field}`, `${field} is forbidden when subject kind is not '${kind}'`);
    } else if (value === undefined) {
      yield required(`${path}.${field}`, `${field} is required when subject kind is '${kind}'`);
    } else if (!value.name) yield required(`${path}.${field}.name`);
  }
  const account = subject.serviceAccount;
  if (subject.kind !== 'ServiceAccount' || account === undefined) return;
  if (account.name && account.name !== '*') yield* dnsSubdomain(`${path}.serviceAccount.name`, account.name);
  if (account.namespace) yield* dnsLabel(`${path}.serviceAccount.namespace`, account.namespace);
  else yield required(`${path}.serviceAccount.namespace`, 'must specify namespace for service account');
}

/**
 * Validates a list that is either `*` or explicit names. Returns whether the names still need to be checked.
 */
function* validateWildcard(
  list: readonly string[],
  what: string,
  path: string,
): Generator<FieldError, boolean> {
  const isWildcard = list.includes('*');
  if (isWildcard && list.length > 1)
    yield invalid(path, list, `if '*' is present, must not specify other ${what}`);
  return !isWildcard;
}

function* validateVerbs(verbs: readonly string[] = [], path: string): Errors {
  if (verbs.length === 0) yield required(path, 'verbs must contain at least one value');
  const areNamed = yield* validateWildcard(verbs, 'verbs', path);
  if (areNamed && verbs.some((verb) => !VERBS.includes(verb))) yield notSupported(path, verbs, VERBS);
}

function* validateResourceRule(rule: ResourcePolicyRule, path: string): Errors {
  const { apiGroups = [], resources = [], namespaces = [] } = rule as Partial<ResourcePolicyRule>;
  yield* validateVerbs(rule.verbs, `${path}.verbs`);
  if (apiGroups.length === 0)
    yield required(`${path}.apiGroups`, 'resource rules must supply at least one api group');
  yield* validateWildcard(apiGroups, 'api groups', `${path}.apiGroups`);
  if (resources.length === 0)
    yield required(`${path}.resources`, 'resource rules must supply at least one resource');
  yield* validateWildcard(resources, 'resources', `${path}.resources`);
  if (namespaces.length === 0 && rule.clusterScope !== true) {
    const why = 'resource rules that are not cluster scoped must supply at least one namespace';
    yield required(`${path}.namespaces`, why);
  }
  if (!(yield* validateWildcard(namespaces, 'namespaces', `${path}.namespaces`))) return;
  for (const [index, namespace] of namespaces.entries())
    for (const why of dns1123LabelErrors(namespace))
      yield invalid(
        `${path}.namespaces[${index}]`,
        namespace,
        `each member of this list must be '*' or a DNS-1123 label; ${why}`,
      );
}

function* validatePathRule(rule: NonResourcePolicyRule, path: string): Errors {
  yield* validateVerbs(rule.verbs, `${path}.verbs`);
  const urls = (rule as Partial<NonResourcePolicyRule>).nonResourceURLs ?? [];
  const at = `${path}.nonResourceURLs`;
  if (urls.length === 0) yield required(at, 'nonResourceURLs must contain at least one value');
  if (!(yield* validateWildcard(urls, 'non-resource URLs', at))) return;
  for (const [index, url] of urls.entries()) {
    const why = urlPathError(url);
    if (why !== undefined) yield invalid(`${at}[${index}]`, url, why);
  }
}

function urlPathError(path: string): string | undefined {
  if (path === '') return 'must not be empty';
  if (path === '/') return undefined;
  if (!path.startsWith('/')) return 'must start with slash';
  if (path.includes(' ')) return 'must not contain white-space';
  if (path.includes('//')) return 'must not contain double slash';
  return /^[^*]*(\/\*)?$/.test(path) ? undefined : 'wildcard can only do suffix matching';
}
