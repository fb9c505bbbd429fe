import { parseConfig } from '@kubelab/api/config-file';
import {
  dns1123SubdomainErrors,
  type FieldError,
  fieldErrorsMessage,
  invalid,
  notSupported,
  required,
  withPaths,
} from '@kubelab/api';
import { pathMatches } from '@kubelab/api/rbac';
import type { RequestInfo } from '../core/request-info.ts';
import type { User } from '../core/user.ts';

const LEVELS = ['None', 'Metadata', 'Request', 'RequestResponse'] as const;
const STAGES = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const;
export type AuditLevel = (typeof LEVELS)[number];
export type AuditStage = (typeof STAGES)[number];

interface Rule {
  readonly level: AuditLevel;
  readonly users?: readonly string[];
  readonly userGroups?: readonly string[];
  readonly verbs?: readonly string[];
  readonly resources?: readonly {
    readonly group?: string;
    readonly resources?: readonly string[];
    readonly resourceNames?: readonly string[];
  }[];
  readonly namespaces?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
  readonly omitStages?: readonly AuditStage[];
  readonly omitManagedFields?: boolean;
}

/** The details to log about a request. */
export interface AuditRule {
  readonly level: AuditLevel;
  readonly omitStages: ReadonlySet<AuditStage>;
  readonly omitManagedFields: boolean;
}

const NOTHING: AuditRule = { level: 'None', omitStages: new Set(), omitManagedFields: false };

/** The policy from `--audit-policy-file` (audit.k8s.io/v1 Policy). The first matching rule applies. */
export class AuditPolicy {
  readonly #rules: readonly { readonly rule: Rule; readonly outcome: AuditRule }[];

  /** Parses the policy. Throws an Error that identifies the invalid field. */
  constructor(text: string) {
    const policy = parseConfig(text, { dropsEmpty: {} }) as {
      apiVersion?: string;
      kind?: string;
      rules?: Rule[];
      omitStages?: AuditStage[];
      omitManagedFields?: boolean;
    };
    if (policy.kind !== 'Policy' || policy.apiVersion !== 'audit.k8s.io/v1')
      throw new Error('expected kind Policy of audit.k8s.io/v1');
    const rules = policy.rules ?? [];
    if (rules.length === 0) throw new Error('loaded illegal policy with 0 rules');
    const problems = [
      ...stageProblems(policy.omitStages, 'omitStages'),
      ...rules.flatMap((rule, index) => [...ruleProblems(rule, `rules[${index}]`)]),
    ];
    if (problems.length > 0) throw new Error(fieldErrorsMessage(problems));
    this.#rules = rules.map((rule) => {
      const stages = [...(policy.omitStages ?? []), ...(rule.omitStages ?? [])];
      const omitManagedFields = rule.omitManagedFields ?? policy.omitManagedFields ?? false;
      return { rule, outcome: { level: rule.level, omitStages: new Set(stages), omitManagedFields } };
    });
  }

  ruleFor(user: User, info: RequestInfo): AuditRule {
    return this.#rules.find(({ rule }) => matches(rule, user, info))?.outcome ?? NOTHING;
  }
}

function* ruleProblems(rule: Rule, at: string): Iterable<FieldError> {
  const { level, nonResourceURLs = [], resources = [], namespaces = [], omitStages } = rule;
  if (!level) yield required(`${at}.level`);
  else if (!LEVELS.includes(level)) yield notSupported(`${at}.level`, level, LEVELS);
  for (const [url, field] of withPaths(nonResourceURLs, `${at}.nonResourceURLs`)) {
    if (url === '*') continue;
    if (!url.startsWith('/'))
      yield invalid(field, url, "non-resource URL rules must begin with a '/' character");
    if (url.slice(0, -1).includes('*'))
      yield invalid(field, url, "non-resource URL wildcards '*' must be the final character of the rule");
  }
  for (const { group = '', resources: names = [], resourceNames = [] } of resources) {
    const why = group === '' || group === '*' ? [] : dns1123SubdomainErrors(group);
    if (why.length > 0) yield invalid(`${at}.resources.group`, group, why.join(','));
    if (resourceNames.length > 0 && names.length === 0) {
      const needed = 'using resourceNames requires at least one resource';
      yield invalid(`${at}.resources.resourceNames`, resourceNames, needed);
    }
  }
  yield* stageProblems(omitStages, `${at}.omitStages`);
  if (nonResourceURLs.length > 0 && resources.length + namespaces.length > 0) {
    const why = 'rules cannot apply to both regular resources and non-resource URLs';
    yield invalid(`${at}.nonResourceURLs`, nonResourceURLs, why);
  }
}

function* stageProblems(stages: readonly AuditStage[] | undefined, at: string): Iterable<FieldError> {
  for (const [index, stage] of (stages ?? []).entries())
    if (!STAGES.includes(stage))
      yield invalid(`${at}[${index}]`, stage, `allowed stages are ${STAGES.join(',')}`);
}

function matches(rule: Rule, user: User, info: RequestInfo): boolean {
  const allows = (list: readonly string[] | undefined, value: string) =>
    !list?.length || list.includes(value);
  if (!allows(rule.users, user.name) || !allows(rule.verbs, info.verb)) return false;
  if (rule.userGroups?.length && !rule.userGroups.some((group) => user.groups.includes(group))) return false;
  const isAboutResources = Boolean(rule.resources?.length || rule.namespaces?.length);
  if (!isAboutResources && !rule.nonResourceURLs?.length) return true;
  if (!info.isResource)
    return (rule.nonResourceURLs ?? []).some((pattern) => pathMatches(pattern, info.path));
  if (!isAboutResources || !allows(rule.namespaces, info.namespace)) return false;
  return !rule.resources?.length || rule.resources.some((one) => resourceMatches(one, info));
}

/**
 * Returns whether the rule matches the request's resource. `pods` matches only pods, `pods/log` matches that
 * subresource, `pods/*` matches pods and all their subresources, and `*` matches everything.
 */
function resourceMatches(
  { group = '', resources = [], resourceNames = [] }: NonNullable<Rule['resources']>[number],
  info: RequestInfo,
): boolean {
  if (group !== info.group && group !== '*') return false;
  if (resourceNames.length > 0 && !resourceNames.includes(info.name)) return false;
  const whole = info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`;
  return (
    resources.length === 0 ||
    resources.some(
      (pattern) =>
        pattern === '*' ||
        pattern === whole ||
        pattern === `${info.resource}/*` ||
        (info.subresource !== '' && pattern === `*/${info.subresource}`),
    )
  );
}
