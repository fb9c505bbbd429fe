/** Adds the resources of aggregated servers to the discovery documents of this server. */
import { compareVersions, groupPriority, versionPriority } from '@kubelab/api/server';
import { type APIGroup, groupVersion } from '@kubelab/api';
import type { RemoteVersion } from './aggregator.ts';

/** Adds the groups and versions of aggregated API servers to the `GET /apis` response. */
export function withRemoteGroups(list: object, remote: readonly RemoteVersion[]): object {
  const { groups, ...rest } = list as { groups: APIGroup[] };
  const merged = new Map(groups.map((group) => [group.name, group]));
  for (const [name, versions] of byGroup(remote)) {
    const known = merged.get(name)?.versions ?? [];
    const added = versions.map(({ version }) => ({ groupVersion: groupVersion(name, version), version }));
    const all = [...known.filter((one) => !added.some(({ version }) => version === one.version)), ...added];
    all.sort(byVersion(name, remote));
    merged.set(name, { name, versions: all, preferredVersion: all[0] });
  }
  const inOrder = byGroupPriority(remote);
  return { ...rest, groups: [...merged.values()].sort((a, b) => inOrder(a.name, b.name)) };
}

/**
 * Returns the response to `GET /apis/<group>`, if an aggregated API server provides at least one version of
 * the group.
 */
export function remoteGroup(
  name: string,
  own: object | undefined,
  remote: readonly RemoteVersion[],
): object | undefined {
  const list = withRemoteGroups({ groups: own === undefined ? [] : [own] }, remote) as {
    groups: APIGroup[];
  };
  const group = list.groups.find((one) => one.name === name);
  return group && { ...group, kind: 'APIGroup', apiVersion: 'v1' };
}

interface DiscoveryItem {
  readonly metadata: { readonly name?: string };
  readonly versions: readonly { readonly version: string }[];
}

/** Adds the remote resources to the aggregated discovery document. */
export function withRemoteResources(document: object, remote: readonly RemoteVersion[]): object {
  const { items, ...rest } = document as { items: DiscoveryItem[] };
  const merged = new Map(items.map((item) => [item.metadata.name, item]));
  for (const [name, versions] of byGroup(remote)) {
    const known = merged.get(name)?.versions ?? [];
    const added = versions.map(discoveryVersion);
    const all = [...known.filter((one) => !added.some(({ version }) => version === one.version)), ...added];
    all.sort(byVersion(name, remote));
    merged.set(name, { metadata: { name }, versions: all });
  }
  const inOrder = byGroupPriority(remote);
  const nameOf = (item: DiscoveryItem): string => item.metadata.name ?? '';
  return { ...rest, items: [...merged.values()].sort((a, b) => inOrder(nameOf(a), nameOf(b))) };
}

/** Compares groups by priority. A group's priority is the highest priority of its versions. */
function byGroupPriority(remote: readonly RemoteVersion[]): (a: string, b: string) => number {
  const versionsOf = byGroup(remote);
  const priorityOf = (name: string): number => {
    const others = (versionsOf.get(name) ?? []).map(({ priorities }) => priorities.group);
    return Math.max(...others, others.length === 0 ? groupPriority(name) : 0);
  };
  return (a, b) => priorityOf(b) - priorityOf(a) || (a < b ? -1 : 1);
}

function byVersion(
  group: string,
  remote: readonly RemoteVersion[],
): (a: { readonly version: string }, b: { readonly version: string }) => number {
  const priorityOf = (version: string): number =>
    remote.find((one) => one.group === group && one.version === version)?.priorities.version ??
    versionPriority(groupVersion(group, version));
  return (a, b) => priorityOf(b.version) - priorityOf(a.version) || compareVersions(a.version, b.version);
}

function byGroup(remote: readonly RemoteVersion[]): Map<string, RemoteVersion[]> {
  return Map.groupBy(remote, ({ group }) => group);
}

function discoveryVersion({ version, resources, isAvailable }: RemoteVersion) {
  return {
    version,
    freshness: isAvailable ? 'Current' : 'Stale',
    ...(resources.length > 0 && { resources }),
  };
}
