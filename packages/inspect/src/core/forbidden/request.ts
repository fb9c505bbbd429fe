/** Turns the arguments of `kubectl auth can-i` into the request and the user that an authorizer would see. */
import type { ServiceAccount, Subject } from '@kubelab/api';
import type { DiscoveredResource, DiscoveredResources } from '@kubelab/api/discovery';
import type { RequestAttributes } from '@kubelab/api/rbac';
import { nearest } from '@kubelab/component-base/flags';
import { nameOf } from '../why/facts.ts';
import { kindNamed, type Read } from '../why/kinds.ts';
import { VERBS } from './policy.ts';

export interface User {
  readonly name: string;
  readonly groups: readonly string[];
}

export interface AccessQuestion {
  readonly request: RequestAttributes;
  readonly served: DiscoveredResource | undefined;
  /** Remarks about arguments that may not mean what the user intended. */
  readonly notes: readonly string[];
  /** True if the verb or the resource resembles a known one, so that a grant would help nobody. */
  readonly isMisspelled?: boolean;
}

/** Cluster-scoped resources that exist only in authorization checks. */
const VIRTUAL = ['users', 'groups', 'uids', 'userextras', 'signers'];
const SPECIAL_VERBS = ['bind', 'escalate', 'impersonate', 'approve', 'sign', 'attest', 'use', 'proxy'];
/** kubectl commands that look like verbs, and the requests that they send. */
const COMMANDS = new Map([
  ['logs', 'get pods --subresource=log'],
  ['exec', 'create pods --subresource=exec'],
  ['attach', 'create pods --subresource=attach'],
  ['port-forward', 'create pods --subresource=portforward'],
]);

/** `target` is `TYPE`, `TYPE/NAME` or a non-resource URL. An empty namespace means all namespaces. */
export function accessQuestion(
  { verb, target, subresource, namespace }: Record<'verb' | 'target' | 'subresource' | 'namespace', string>,
  { resources, allVersions, failures }: DiscoveredResources,
): AccessQuestion {
  if (target.startsWith('/')) {
    const empty = { group: '', resource: '', subresource: '', namespace: '', name: '' };
    return { request: { ...empty, isResource: false, verb, path: target }, served: undefined, notes: [] };
  }
  const [type = '', name = ''] = target.split(/\/(.*)/s);
  const [typed = '', typedGroup = ''] = type.toLowerCase().split(/\.(.*)/s);
  const { group, resource } = kindNamed(allVersions, type) ?? { group: typedGroup, resource: typed };
  const served = resources.find((each) => each.group === group && each.resource === resource);
  // A RoleBinding can grant `bind` and `use` for a cluster-scoped object.
  const isClusterScoped = served
    ? !served.namespaced && !['bind', 'use'].includes(verb)
    : VIRTUAL.includes(resource);
  // A request for a namespace counts as a request in that namespace.
  const ownScope = group === '' && resource === 'namespaces' && verb !== 'create' ? name : '';
  const isUnknown = served === undefined && !['*', ...VIRTUAL].includes(resource);
  const notes = [
    isUnknown &&
      unlisted(
        'the server has no resource type',
        type,
        resources.map((each) => each.resource),
      ),
    ...failures.map(({ groupVersion }) => isUnknown && `the API group ${groupVersion} is not responding`),
    ![...VERBS, ...SPECIAL_VERBS].includes(verb) &&
      (COMMANDS.has(verb)
        ? `"${verb}" is a kubectl command, not a verb; ask about ${COMMANDS.get(verb)}`
        : unlisted('Kubernetes has no standard verb', verb, VERBS)),
    served !== undefined &&
      !['', '*', 'finalizers', ...served.subresources].includes(subresource) &&
      unlisted('discovery lists no subresource', subresource, served.subresources),
    served?.subresources.includes(name) === true &&
      `"${name}" is an object's name here; for the subresource, write ${type} --subresource=${name}`,
    verb === 'create' &&
      name !== '' &&
      subresource === '' &&
      'kubectl create is authorized without a name, so also ask without one',
  ].filter((note) => note !== false);
  const scope = isClusterScoped ? ownScope : namespace;
  return {
    request: { isResource: true, path: '', verb, group, resource, subresource, name, namespace: scope },
    served,
    notes,
    isMisspelled:
      (isUnknown &&
        nearest(
          type,
          resources.map((each) => each.resource),
        ) !== undefined) ||
      (![...VERBS, ...SPECIAL_VERBS].includes(verb) &&
        (COMMANDS.has(verb) || nearest(verb, VERBS) !== undefined)),
  };
}

function unlisted(text: string, word: string, known: readonly string[]): string {
  const near = nearest(word, known);
  return `${text} "${word}"${near === undefined ? '' : `; did you mean "${near}"?`}`;
}

export function subjectNamed(user: string): Subject {
  const [, namespace, name = user] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? [];
  return namespace === undefined ? { kind: 'User', name } : { kind: 'ServiceAccount', namespace, name };
}

/** RBAC accepts any name, so a mistake in `--as` would otherwise lead to a binding that helps nobody. */
export async function accountNotes(user: string, namespace: string, read: Read): Promise<string[]> {
  const { kind, name, namespace: home = namespace } = subjectNamed(user);
  if (name === '' || home === '') return [];
  const list = await read<{ items: ServiceAccount[] | null }>(
    `/api/v1/namespaces/${encodeURIComponent(home)}/serviceaccounts`,
  );
  const names = (list?.items ?? []).map(nameOf);
  if (kind === 'User')
    return names.includes(name)
      ? [`for the ServiceAccount, write --as system:serviceaccount:${home}:${name}`]
      : [];
  return names.includes(name) ? [] : [unlisted(`namespace ${home} has no ServiceAccount`, name, names)];
}

/** Returns the user that `--as` and `--as-group` describe, with the groups that an API server adds. */
export function impersonated(name: string, given: readonly string[]): User {
  const { namespace } = subjectNamed(name);
  const groups =
    given.length === 0 && namespace !== undefined
      ? ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
      : given;
  const isAnonymous = name === 'system:anonymous' || groups.includes('system:unauthenticated');
  return {
    name,
    groups: [...new Set([...groups, isAnonymous ? 'system:unauthenticated' : 'system:authenticated'])],
  };
}

/** Returns the resource as a rule names it, such as `pods/log`. */
export function resourceOf({ resource, subresource }: RequestAttributes): string {
  return subresource === '' ? resource : `${resource}/${subresource}`;
}

/**
 * Reports whether a rule's `word` is a name that kubectl accepts for the resource. RBAC accepts only the
 * plural.
 */
export function isNameOf({ resource, singularName, shortNames }: DiscoveredResource, word: string): boolean {
  return [resource, singularName, ...shortNames].includes(word.toLowerCase().split('.')[0] ?? '');
}
