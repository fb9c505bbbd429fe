import type { PolicyRule, Subject } from '@kubelab/api';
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
 * Returns a command, in backticks, that grants exactly one rule. It creates a role and a binding, because
 * changing an existing role would affect everyone who is bound to it.
 */
export function grantCommand(policy: Policy, { rule, subjects, namespace, isServed }: Grant): string {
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
  return `\`${role} && ${kubectl(`${word}binding`, name, `--${word}=${name}`, ...who)}\``;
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
