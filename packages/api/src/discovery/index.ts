/**
 * Builds the discovery documents that list the served resources: aggregated discovery for `/api` and `/apis`,
 * and the older group and resource lists.
 */
import { createHash } from 'node:crypto';
import type { APIVersions } from '../generated/types.ts';
import { groupVersion, parseGroupVersion } from '../meta.ts';
import { resources, type ServedResource, type ServedSubresource } from '../scheme.ts';
import { groupPriority } from './priorities.ts';

export { groupPriority, versionPriority } from './priorities.ts';

type Served = readonly ServedResource[];

interface Group {
  readonly name: string;
  /** The preferred version comes first. */
  readonly versions: readonly string[];
}

/**
 * Builds the response to `GET /api`. `serverAddress` is the `host:port` at which clients reach the server.
 */
export function apiVersions(serverAddress: string): APIVersions {
  return {
    kind: 'APIVersions',
    versions: ['v1'],
    serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress }],
  };
}

/** Builds the response to `GET /apis`. */
export function apiGroupList(served: Served = resources): object {
  return { kind: 'APIGroupList', apiVersion: 'v1', groups: groupsOf(served).map(groupEntry) };
}

/** Builds the response to `GET /apis/<group>`. Returns undefined if the group has no served resources. */
export function apiGroup(name: string, served: Served = resources): object | undefined {
  const group = groupsOf(served).find((g) => g.name === name);
  return group === undefined ? undefined : { kind: 'APIGroup', apiVersion: 'v1', ...groupEntry(group) };
}

/**
 * Builds the response to `GET /api/v1` or `GET /apis/<group>/<version>`. Returns undefined if the group
 * version has no served resources.
 */
export function apiResourceList(apiVersion: string, served: Served = resources): object | undefined {
  const listed = served.filter((r) => r.apiVersion === apiVersion);
  if (listed.length === 0) return undefined;
  return {
    kind: 'APIResourceList',
    ...(apiVersion === 'v1' ? {} : { apiVersion: 'v1' }),
    groupVersion: apiVersion,
    resources: listed.flatMap((r) => [
      resourceEntry(r),
      ...r.subresources.map((s) => subresourceEntry(r, s)),
    ]),
  };
}

/**
 * Builds the aggregated discovery response (an APIGroupDiscoveryList) for `GET /api` if `base` is `core`, or
 * for `GET /apis` if it is `apis`.
 */
export function aggregatedDiscovery(base: 'core' | 'apis', served: Served = resources): object {
  const all: Group[] = base === 'core' ? [{ name: '', versions: ['v1'] }] : groupsOf(served);
  return {
    kind: 'APIGroupDiscoveryList',
    apiVersion: 'apidiscovery.k8s.io/v2',
    metadata: {},
    items: all.map(({ name, versions }) => ({
      metadata: name === '' ? {} : { name },
      versions: versions.map((v) => ({
        version: v,
        freshness: 'Current',
        resources: served.filter((r) => r.group === name && r.version === v).map(discoveryEntry),
      })),
    })),
  };
}

function groupsOf(served: Served): Group[] {
  const versions = new Map<string, Set<string>>();
  for (const { group, version } of served) {
    if (group !== '') versions.set(group, (versions.get(group) ?? new Set()).add(version));
  }
  return [...versions]
    .map(([name, found]) => ({ name, versions: [...found].sort(compareVersions) }))
    .sort((a, b) => groupPriority(b.name) - groupPriority(a.name) || (a.name < b.name ? -1 : 1));
}

/** Sorts by preference: `v2`, `v1`, `v1beta2`, `v1beta1`, `v1alpha1`, then other names. */
export function compareVersions(a: string, b: string): number {
  const [x, y] = [versionRank(a), versionRank(b)];
  const differing = x.findIndex((part, i) => part !== y[i]);
  if (differing >= 0) return (y[differing] ?? 0) - (x[differing] ?? 0);
  return a < b ? -1 : Number(a > b);
}

function versionRank(version: string): number[] {
  const [, major = '0', stage, minor = '0'] = /^v([1-9]\d*)(?:(alpha|beta)([1-9]\d*))?$/.exec(version) ?? [];
  if (major === '0') return [0, 0, 0];
  return [stage === undefined ? 3 : stage === 'beta' ? 2 : 1, Number(major), Number(minor)];
}

function groupEntry({ name, versions }: Group): object {
  const entries = versions.map((version) => ({ groupVersion: groupVersion(name, version), version }));
  return { name, versions: entries, preferredVersion: entries[0] };
}

function resourceEntry(r: ServedResource): object {
  return {
    name: r.resource,
    singularName: r.singular,
    namespaced: r.namespaced,
    kind: r.kind,
    verbs: r.verbs,
    ...words(r),
    ...(r.isStored ? { storageVersionHash: storageVersionHash(r) } : {}),
  };
}

/**
 * Hashes the resource's group, storage version and kind. Storage version migrators use the hash to detect a
 * change of storage version.
 */
function storageVersionHash({ apiVersion, kind, conversion }: ServedResource): string {
  const { group, version } = parseGroupVersion(conversion?.storedApiVersion ?? apiVersion);
  const digest = createHash('sha256').update(`${group}/${version}/${kind}`).digest();
  return digest.subarray(0, 8).toString('base64');
}

function subresourceEntry(r: ServedResource, s: ServedSubresource): object {
  const isForeign = s.group !== r.group || s.version !== r.version;
  return {
    name: `${r.resource}/${s.name}`,
    singularName: '',
    namespaced: r.namespaced,
    ...(isForeign ? { group: s.group, version: s.version } : {}),
    kind: s.kind,
    verbs: s.verbs,
  };
}

function discoveryEntry(r: ServedResource): object {
  const { group, version, kind } = r;
  const subresources = r.subresources.map((s) => ({
    subresource: s.name,
    responseKind: { group: s.group, version: s.version, kind: s.kind },
    verbs: s.verbs,
  }));
  return {
    resource: r.resource,
    responseKind: { group, version, kind },
    scope: r.namespaced ? 'Namespaced' : 'Cluster',
    singularResource: r.singular,
    verbs: r.verbs,
    ...words(r),
    ...(subresources.length === 0 ? {} : { subresources }),
  };
}

function words({ shortNames, categories }: ServedResource): object {
  return {
    ...(shortNames.length === 0 ? {} : { shortNames }),
    ...(categories.length === 0 ? {} : { categories }),
  };
}
