import { type DiscoveredResource, type DiscoveredResources, discoverResources } from '@kubelab/api/discovery';
import { pathOf } from '@kubelab/inspect/why';
import { kube } from '../api/http.ts';
import type { KubeObject } from '../api/live-list.ts';
import { Store } from '../api/store.ts';

/** Only the metadata has a known shape. In a custom resource, every other field can have any type. */
export type AnyObject = KubeObject & { readonly spec?: unknown; readonly status?: unknown };

/** A kind of object, as the server's discovery describes it. */
export type Kind = DiscoveredResource;

export const kinds = new Store<readonly Kind[]>([]);
/** A message that explains why the list of kinds may be incomplete. */
export const kindsProblem = new Store<string | undefined>(undefined);

/**
 * Refreshes the list of kinds from discovery. The result is not reused between calls, because custom
 * resources may be added and removed.
 */
export async function readKinds(): Promise<DiscoveredResources> {
  const discovered = await discoverResources((path) => kube(path));
  const silent = discovered.failures.map(({ groupVersion }) => groupVersion);
  kindsProblem.set(
    silent.length === 0 ? undefined : `These API groups are not responding: ${silent.join(', ')}`,
  );

  // A group that did not respond keeps its kinds, so that the page of one of its objects stays open.
  const listable = discovered.resources.filter(({ verbs }) => verbs.includes('list'));
  const isUnread = (kind: Kind) =>
    silent.includes(kind.apiVersion) && !listable.some((each) => idOf(each) === idOf(kind));
  const found = [...listable, ...kinds.value.filter(isUnread)];
  if (JSON.stringify(found) !== JSON.stringify(kinds.value)) kinds.set(found);
  return discovered;
}

/**
 * Identifies a kind, as in `pods` or `deployments.apps`. A custom resource can have the name of a built-in
 * one.
 */
export function idOf({ resource, group }: Pick<Kind, 'group' | 'resource'>): string {
  return group === '' ? resource : `${resource}.${group}`;
}

export function collectionPath(kind: Kind, namespace = ''): string {
  return pathOf(kind, encodeURIComponent(namespace) || undefined);
}

export function objectPath(kind: Kind, namespace: string | undefined, name: string): string {
  return `${collectionPath(kind, namespace ?? '')}/${encodeURIComponent(name)}`;
}

/** Finds a kind by the `apiVersion` and `kind` of an owner reference or an event. */
export function findKind(list: readonly Kind[], apiVersion: string, kind: string): Kind | undefined {
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
  return list.find((each) => each.kind === kind && each.group === group);
}

/** The placeholder in URLs for the core group and for no namespace. */
const NONE = '-';

type Resource = Pick<Kind, 'group' | 'version' | 'resource'>;

export function kindParts({ group, version, resource }: Resource): string[] {
  return ['objects', group === '' ? NONE : group, version, resource];
}

export function objectParts(kind: Resource, namespace: string | undefined, name: string): string[] {
  return [...kindParts(kind), namespace ?? NONE, name];
}

export function kindOfParts(list: readonly Kind[], parts: readonly string[]): Kind | undefined {
  const [, group, , resource] = parts;
  return list.find((each) => (each.group === '' ? NONE : each.group) === group && each.resource === resource);
}

export function objectOfParts(
  parts: readonly string[],
): { namespace: string | undefined; name: string } | undefined {
  const [, , , , namespace, name] = parts;
  if (namespace === undefined || name === undefined) return undefined;
  return { namespace: namespace === NONE ? undefined : namespace, name };
}

/**
 * The sections into which the dashboard groups resource kinds. Any other kind goes into a section named after
 * its API group.
 */
const SECTIONS: readonly (readonly [title: string, resources: readonly string[]])[] = [
  [
    'Workloads',
    [
      'pods',
      'deployments',
      'statefulsets',
      'daemonsets',
      'replicasets',
      'jobs',
      'cronjobs',
      'horizontalpodautoscalers',
    ],
  ],
  ['Network', ['services', 'endpointslices', 'ingresses', 'networkpolicies', 'gateways', 'httproutes']],
  ['Configuration', ['configmaps', 'secrets', 'resourcequotas', 'limitranges', 'poddisruptionbudgets']],
  ['Storage', ['persistentvolumeclaims', 'persistentvolumes', 'storageclasses']],
  ['Cluster', ['nodes', 'namespaces', 'events', 'leases', 'customresourcedefinitions']],
  ['Access', ['serviceaccounts', 'roles', 'rolebindings', 'clusterroles', 'clusterrolebindings']],
];
const OWN_GROUPS = /^$|^(apps|batch|autoscaling|policy|events\.k8s\.io)$|\.k8s\.io$/;

export function sectionsOf(list: readonly Kind[]) {
  // Hide `events.k8s.io`, because the core group serves the same events.
  const shown = list.filter(({ group }) => group !== 'events.k8s.io');
  const known = SECTIONS.map(([title, resources]) => ({
    title,
    kinds: resources.flatMap(
      (resource) => shown.find((each) => each.resource === resource && OWN_GROUPS.test(each.group)) ?? [],
    ),
  }));
  const others = shown.filter((kind) => !known.some((section) => section.kinds.includes(kind)));
  const custom = Map.groupBy(
    others.filter(({ group }) => !OWN_GROUPS.test(group)),
    ({ group }) => group,
  );
  return [
    ...known,
    ...[...custom].map(([title, found]) => ({ title, kinds: found })),
    { title: 'Others', kinds: others.filter(({ group }) => OWN_GROUPS.test(group)) },
  ].filter((section) => section.kinds.length > 0);
}
