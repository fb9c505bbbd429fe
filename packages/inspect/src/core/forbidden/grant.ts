import type { PolicyRule, Subject } from '@kubelab/api';
import { change, type Change } from '../why/changes.ts';
import { type AnyObject, nameOf, shellWords } from '../why/facts.ts';
import { type Policy, RBAC_GROUP, VERBS } from './policy.ts';

interface Grant {
  /** A rule for one resource or URL. */
  readonly rule: PolicyRule;
  readonly subjects: readonly Subject[];
  /** Empty for the whole cluster. */
  readonly namespace: string;
  /** Whether discovery lists the resource. */
  readonly isServed: boolean;
}

/**
 * Returns a command that grants exactly one rule. It creates a role and a binding, because
 * changing an existing role would affect everyone who is bound to it.
 */
export function grantCommand(policy: Policy, { rule, subjects, namespace, isServed }: Grant): Change {
  const [target = ''] = rule.resources ?? rule.nonResourceURLs ?? [];
  const name = freeName(policy, namespace, `${subjects[0]?.name} ${rule.verbs[0]} ${target}`);
  const kubectl = (...words: string[]) =>
    shellWords('kubectl', ...(namespace === '' ? [] : ['-n', namespace]), 'create', ...words);
  const kind = namespace === '' ? 'ClusterRole' : 'Role';
  const word = kind.toLowerCase();
  const [group] = rule.apiGroups ?? [];
  const flags = [
    `--verb=${rule.verbs.join()}`,
    `--resource=${group ? target.replace(/(?=\/|$)/, `.${group}`) : target}`,
    ...(rule.resourceNames ?? []).map((each) => `--resource-name=${each}`),
  ];
  const manifest = { apiVersion: `${RBAC_GROUP}/v1`, kind, metadata: { name }, rules: [rule] };
  // `kubectl create role` accepts only the resources and verbs that it knows.
  const role =
    isServed && rule.verbs.every((verb) => VERBS.includes(verb))
      ? kubectl(word, name, ...flags)
      : `${shellWords('printf', '%s', JSON.stringify(manifest))} | ${kubectl('-f', '-')}`;
  const who = subjects.map(
    (each) => `--${each.kind.toLowerCase()}=${each.namespace ? `${each.namespace}:` : ''}${each.name}`,
  );
  const binding = kubectl(`${word}binding`, name, `--${word}=${name}`, ...who);
  return change('grant', `\`${role} && ${binding}\``, riskOf(rule, namespace));
}

/** Permissions that lead to others, as patterns over `VERB RESOURCE`. */
const ESCALATIONS: readonly (readonly [RegExp, string])[] = [
  [/^(bind|escalate|impersonate) |^\* \*$/, "lets the subject obtain other users' permissions"],
  [/^(create|\*) serviceaccounts\/token$/, 'lets the subject act as a ServiceAccount'],
  [/^(create|\*) secrets$/, 'lets the subject create tokens for ServiceAccounts'],
  [/ (pods\/(exec|attach)|nodes\/proxy)$/, 'gives access to running containers and their credentials'],
  [
    /^(create|update|patch|\*) (pods(\/ephemeral\w+)?|(cron)?jobs|deployments|(daemon|replica|stateful)sets|replication\w+)$/,
    'lets the subject run pods, which can use any Secret and ServiceAccount of their namespace',
  ],
  [
    /^(create|update|patch|\*) (persistentvolumes|\w+webhookconfigurations)$/,
    "can give access to other workloads' data",
  ],
];

function riskOf({ verbs, resources = [], resourceNames = [] }: PolicyRule, namespace: string): string {
  const has = (pattern: RegExp) => verbs.some((verb) => pattern.test(`${verb} ${resources[0]}`));
  if (resourceNames.length === 0 && has(/^(get|list|watch|\*) (secrets|\*)$/))
    return `Even a list or watch reveals the data of every Secret in ${namespace === '' ? 'the cluster' : `namespace ${namespace}`}.`;
  const effect = ESCALATIONS.find(([pattern]) => has(pattern))?.[1];
  return effect === undefined ? '' : `This also ${effect}.`;
}

/** Also avoids the name of a missing role, because the bindings that refer to it would get the new rule. */
function freeName({ roles, bindings }: Policy, namespace: string, words: string): string {
  const isInScope = ({ metadata }: AnyObject) => namespace === '' || metadata.namespace === namespace;
  const taken = new Set([
    ...roles.filter(isInScope).map(nameOf),
    ...bindings.filter(isInScope).flatMap((each) => [nameOf(each), each.roleRef.name]),
  ]);
  const base = (
    words
      .toLowerCase()
      .replaceAll('*', 'all')
      .match(/[a-z\d]+/g) ?? ['grant']
  ).join('-');
  let name = base;
  for (let count = 2; taken.has(name); count++) name = `${base}-${count}`;
  return name;
}
