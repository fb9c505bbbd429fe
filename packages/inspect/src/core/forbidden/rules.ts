/** The rules of `why` for roles, bindings and ServiceAccounts: mistakes that show without a request. */
import type { Subject } from '@kubelab/api';
import { subjectKeys } from '@kubelab/api/rbac';
import { nearest } from '@kubelab/component-base/flags';
import { advise, change } from '../why/changes.ts';
import {
  address,
  type AnyObject,
  because,
  type Explanation,
  type Finding,
  healthy,
  kubectl,
  nameOf,
  some,
  through,
  title,
} from '../why/facts.ts';
import { ACCOUNTS } from '../why/kinds.ts';
import { type Known, type Lookup, type Rules, subjectOf } from '../why/rules.ts';
import {
  type AnyRole,
  type Binding,
  bindingKind,
  bindingTitle,
  boundSubject,
  CLUSTER_ROLES,
  type Policy,
  readPolicy,
  roleKind,
  ROLES,
  roleTitle,
  subjectsOf,
  subjectTitle,
} from './policy.ts';
import { explainMistake, findMistakes, type Mistake } from './role-mistakes.ts';

const NOT_EXAMINED = 'but no particular request (ask "kubelab why can-i")';

export const roleRules: Rules<AnyRole, { mistakes: Mistake[]; policy: Policy }> = {
  async gather(role, look) {
    const mistakes = await mistakesOf(role, look);
    return mistakes.length === 0 ? {} : { mistakes, policy: await readPolicy(look.cluster) };
  },
  explain(facts) {
    const { object, mistakes = [], policy } = facts;
    return (
      mistakes.map((mistake) => policy && explainMistake(object, mistake, policy)).find(Boolean) ??
      healthy(
        `No mistake was found in ${title(facts)}.`,
        `the API groups and scopes of the resources that this cluster serves, ${NOT_EXAMINED}`,
      )
    );
  },
};

/** The default policy also covers components and resources that a cluster may not have. */
function isDefault({ metadata }: AnyObject): boolean {
  return metadata.labels?.['kubernetes.io/bootstrapping'] === 'rbac-defaults';
}

async function mistakesOf(role: AnyRole, look: Lookup): Promise<Mistake[]> {
  return isDefault(role) ? [] : findMistakes(role, await look.resources());
}

interface BindingFacts {
  /** Set if the role is missing: the roles that the binding could refer to instead. */
  readonly otherRoles: readonly AnyRole[];
  /** The binding's ServiceAccounts that do not exist, and all those that do. */
  readonly missing: readonly Subject[];
  readonly accounts: readonly AnyObject[];
}

export const bindingRules: Rules<Binding, BindingFacts> = {
  async gather(binding, look) {
    const { roleRef, metadata } = binding;
    const [scope, kind] = roleRef.kind === 'Role' ? [look, ROLES] : [look.cluster, CLUSTER_ROLES];
    const role = await scope.get<AnyRole>(kind, roleRef.name);
    if (role === undefined) {
      const local = metadata.namespace === undefined ? [] : await look.list(ROLES);
      return { otherRoles: [...local, ...((await look.optional(look.cluster.list(CLUSTER_ROLES))) ?? [])] };
    }
    const missing = isDefault(binding) ? [] : await missingAccounts(binding, look);
    return {
      missing,
      accounts: missing.length === 0 ? [] : await look.cluster.list(ACCOUNTS),
      awaited:
        (await mistakesOf(role, look)).length === 0 ? undefined : await scope.about(kind, roleRef.name),
    };
  },
  explain(facts, ofRole) {
    const { object, otherRoles } = facts;
    if (otherRoles !== undefined) return whyNoRole(facts, otherRoles);
    const ofSubjects = whyNoAccount(facts);
    if (ofSubjects !== undefined && 'cause' in ofSubjects) return ofSubjects;
    if (ofRole !== undefined) return through(`The role of ${title(facts)} has a mistake.`, ofRole);
    const subjects = some(subjectsOf(object).map(subjectTitle)) || 'nobody';
    return (
      ofSubjects ??
      healthy(
        `${title(facts)} grants ${subjectTitle(object.roleRef)} to ${subjects}.`,
        `its role and ServiceAccounts, ${NOT_EXAMINED}`,
      )
    );
  },
};

async function missingAccounts(binding: Binding, look: Lookup): Promise<Subject[]> {
  const named = subjectsOf(binding).filter(({ kind }) => kind === ACCOUNTS.kind);
  const found = await Promise.all(named.map(({ namespace, name }) => look.in(namespace).get(ACCOUNTS, name)));
  return named.filter((_, index) => found[index] === undefined);
}

function whyNoRole(facts: Known<Binding>, roles: readonly AnyRole[]): Explanation {
  const { roleRef } = facts.object;
  const answer = `${title(facts)} grants nothing: it refers to ${subjectTitle(roleRef)}, which does not exist.`;
  const name = nearest(roleRef.name, roles.map(nameOf));
  const meant = roles.find((role) => nameOf(role) === name);
  if (meant === undefined)
    return because(
      'rbac-role',
      answer,
      [],
      advise`Create the role, or delete the binding with ${change('delete-binding', kubectl(facts, 'delete', address(facts)))}.`,
    );
  const patch = JSON.stringify({ roleRef: { kind: roleKind(meant).kind, name } });
  const changed = kubectl(facts, 'patch', address(facts), '-p', patch, '--dry-run=client', '-o', 'json');
  const recreate = change('recreate-binding', `${changed.slice(0, -1)} | kubectl replace --force -f -\``);
  return because(
    'rbac-role',
    answer,
    [`nearest: ${roleTitle(meant)}`],
    advise`A roleRef is immutable. If you meant that role, recreate the binding with ${recreate}.`,
  );
}

/**
 * Charts bind the accounts of optional software in other namespaces, such as Prometheus. So a missing account
 * is a problem only if another one was probably meant, or if it belongs next to a binding that has no other
 * use.
 */
function whyNoAccount(facts: Known<Binding, BindingFacts>): Finding | undefined {
  const { object, missing = [], accounts = [] } = facts;
  const subjects = subjectsOf(object).map(subjectTitle);
  const isUseless = missing.length === subjects.length;
  const answer = (subject: Subject) =>
    `${title(facts)} names ${subjectTitle(subject)}, which does not exist.`;
  const unbound = accounts.map(asSubject).filter((each) => !subjects.includes(subjectTitle(each)));
  for (const subject of missing) {
    const namesakes = unbound.filter(({ name }) => name === subject.name);
    const neighbours = unbound.filter(({ namespace }) => namespace === subject.namespace);
    const similar = nearest(
      subject.name,
      neighbours.map(({ name }) => name),
    );
    const guess =
      neighbours.find(({ name }) => name === similar) ?? (namesakes.length === 1 ? namesakes[0] : undefined);
    const value =
      namesakes.find(({ namespace }) => namespace === object.metadata.namespace) ??
      (isUseless ? guess : undefined);
    if (value === undefined) continue;
    const patch = [{ op: 'replace', path: `/subjects/${subjects.indexOf(subjectTitle(subject))}`, value }];
    const command = kubectl(facts, 'patch', address(facts), '--type=json', '-p', JSON.stringify(patch));
    return because(
      'rbac-subject',
      answer(subject),
      [`nearest: ${subjectTitle(value)}`],
      advise`If you meant that account, run ${change('correct-subject', command)}.`,
    );
  }
  const local = missing.find(({ namespace }) => namespace === object.metadata.namespace);
  if (isUseless && local !== undefined)
    return because(
      'rbac-subject',
      answer(local),
      [],
      advise`Create it with ${change('create-account', kubectl(facts, 'create', 'serviceaccount', local.name))}, or delete the binding.`,
    );
  return (
    missing[0] &&
    healthy(
      `${answer(missing[0])} That is normal if it belongs to software that is not installed.`,
      `its role and ServiceAccounts, ${NOT_EXAMINED}`,
    )
  );
}

function asSubject({ metadata: { namespace = '', name } }: AnyObject): Subject {
  return { kind: ACCOUNTS.kind, namespace, name };
}

export const serviceAccountRules: Rules<AnyObject, { bound: readonly Binding[] }> = {
  async gather(account, look) {
    const { bindings } = await readPolicy(look.cluster);
    const keys = subjectKeys(asSubject(account), '');
    const bound = bindings.filter((binding) => boundSubject(binding, keys) !== undefined);
    const related = [...bound];
    // Add the bindings that look for an account of this name in the wrong namespace.
    const isNamesake = ({ name }: Subject) => name === nameOf(account);
    for (const binding of bindings) {
      const isNear = [undefined, account.metadata.namespace].includes(binding.metadata.namespace);
      if (
        isNear &&
        subjectsOf(binding).some(isNamesake) &&
        (await missingAccounts(binding, look)).some(isNamesake)
      )
        related.push(binding);
    }
    return {
      bound,
      awaited: await look.firstProblem(related.map((each) => subjectOf(bindingKind(each), each))),
    };
  },
  explain(facts, ofBinding) {
    if (ofBinding !== undefined) return through(`A binding for ${title(facts)} does not work.`, ofBinding);
    const bindings = some((facts.bound ?? []).map(bindingTitle)) || 'no binding';
    return healthy(
      `${title(facts)} is a subject of ${bindings}.`,
      `its bindings and their roles, ${NOT_EXAMINED}`,
    );
  },
};
