import type { PolicyRule } from '@kubelab/api';
import { hasOrAll, pathMatches } from '@kubelab/api/rbac';

export { ruleAllows } from '@kubelab/api/rbac';

/** An RBAC rule. The privilege escalation check uses this type too. */
export type Rule = PolicyRule;

/** Returns the permissions in `wanted` that `held` does not cover. */
export function uncovered(held: readonly Rule[], wanted: readonly Rule[]): Rule[] {
  return wanted.flatMap(atoms).filter((atom) => !held.some((rule) => covers(rule, atom)));
}

/** Splits a rule into rules for a single verb and resource. */
function atoms(rule: Rule): Rule[] {
  const found: Rule[] = [];
  for (const verb of rule.verbs) {
    for (const url of rule.nonResourceURLs ?? []) found.push({ verbs: [verb], nonResourceURLs: [url] });
    for (const group of rule.apiGroups ?? []) {
      for (const resource of rule.resources ?? []) {
        const one = { verbs: [verb], apiGroups: [group], resources: [resource] };
        if (rule.resourceNames === undefined || rule.resourceNames.length === 0) found.push(one);
        else for (const name of rule.resourceNames) found.push({ ...one, resourceNames: [name] });
      }
    }
  }
  return found;
}

function covers(held: Rule, atom: Rule): boolean {
  const [verb = ''] = atom.verbs;
  if (!hasOrAll(held.verbs, verb)) return false;
  const url = atom.nonResourceURLs?.[0];
  if (url !== undefined) return (held.nonResourceURLs ?? []).some((pattern) => pathMatches(pattern, url));
  const group = atom.apiGroups?.[0] ?? '';
  const resource = atom.resources?.[0] ?? '';
  if (!hasOrAll(held.apiGroups, group) || !coversResource(held.resources, resource)) return false;
  const heldNames = held.resourceNames ?? [];
  // A rule restricted by `resourceNames` only covers those names.
  return (
    heldNames.length === 0 ||
    (atom.resourceNames !== undefined && heldNames.includes(atom.resourceNames[0] ?? ''))
  );
}

function coversResource(held: readonly string[] | undefined, resource: string): boolean {
  const slash = resource.indexOf('/');
  return (held ?? []).some(
    (pattern) =>
      pattern === '*' || pattern === resource || (slash >= 0 && pattern === `*${resource.slice(slash)}`),
  );
}

export const EVERYTHING: readonly Rule[] = [
  { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
  { verbs: ['*'], nonResourceURLs: ['*'] },
];
