/**
 * Gang scheduling: the pods of a group are either all placed together, or none is (`scheduling.k8s.io`
 * PodGroup with `schedulingPolicy.gang`).
 */
import type { PodGroup } from '@kubelab/api';
import type { Lister } from '@kubelab/client';
import type { FilterPlugin } from './framework.ts';
import type { NodeInfo } from './node-info.ts';
import type { AnyPod } from './pod-info.ts';

export const GANG = 'GangScheduling';

/** Returns the `namespace/name` of the pod's PodGroup, if it has one. */
export function groupKeyOf({ metadata, spec }: AnyPod): string | undefined {
  const name = spec.schedulingGroup?.podGroupName;
  return name === undefined ? undefined : `${metadata.namespace}/${name}`;
}

export type GangState =
  /** The pods are scheduled one by one, like any others. */
  | { readonly is: 'no-gang' }
  | { readonly is: 'waiting'; readonly why: string }
  /**
   * `missing` is the number of pods that still have to be placed together. If `domains` is set, all of these
   * pods must be placed in the same domain from that list.
   */
  | { readonly is: 'complete'; readonly missing: number; readonly domains?: readonly TopologyDomain[] };

/** The nodes with the same value of a label, such as those in one rack. */
export interface TopologyDomain {
  readonly key: string;
  readonly value: string;
}

/**
 * Checks whether the group has at least `minCount` pods. It counts the group's unscheduled pods
 * (`waitingCount`) and those already on `nodes`.
 */
export function gangStateOf(
  key: string,
  groups: Pick<Lister<PodGroup>, 'get'>,
  waitingCount: number,
  nodes: readonly NodeInfo[],
): GangState {
  const group = groups.get(key);
  if (group === undefined) return { is: 'waiting', why: `waiting for the pod group "${key}" to be created` };
  const minCount = group.spec?.schedulingPolicy?.gang?.minCount ?? 0;
  const topologyKey = group.spec?.schedulingConstraints?.topology?.[0]?.key;
  if (minCount === 0 && topologyKey === undefined) return { is: 'no-gang' };
  const places = nodes.flatMap((node) =>
    [...node.pods()].filter(({ pod }) => groupKeyOf(pod) === key).map(() => node),
  );
  const count = waitingCount + places.length;
  if (count < minCount)
    return {
      is: 'waiting',
      why: `waiting for pods of the group "${key}": ${count} of ${minCount} exist`,
    };
  const missing = Math.max(0, minCount - places.length);
  if (topologyKey === undefined) return { is: 'complete', missing };
  const domains = domainsOf(topologyKey, places.length > 0 ? places : nodes);
  return domains.length > 0
    ? { is: 'complete', missing, domains }
    : { is: 'waiting', why: `no node has the label "${topologyKey}", which the pod group "${key}" needs` };
}

function domainsOf(key: string, nodes: readonly NodeInfo[]): TopologyDomain[] {
  const values = new Set(nodes.flatMap(({ labels }) => labels[key] ?? []));
  return [...values].toSorted().map((value) => ({ key, value }));
}

/**
 * Creates a filter that only accepts nodes in this topology domain, so that the pods of a group stay
 * together.
 */
export function domainFilter({ key, value }: TopologyDomain): FilterPlugin {
  const reasons = [`node(s) were outside the pod group's topology domain`];
  return {
    name: GANG,
    wakesOn: ['NodeAdd', 'NodeLabel'],
    filter: () => (node) => (node.labels[key] === value ? undefined : { reasons }),
  };
}
