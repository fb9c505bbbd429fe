import type { Lab, Member } from '../api/lab.ts';
import type { LeaseObject } from './types.ts';

/** The leader of each kind of component that uses leader election. */
export type Leaders = ReadonlyMap<string, string>;

const LEASES: Readonly<Record<string, string>> = {
  'kube-scheduler': 'scheduler',
  'kube-controller-manager': 'controller-manager',
};

/**
 * Returns the leader of each kind of component. etcd members report their leader directly; the other components record it in their Leases.
 */
export function leadersOf(lab: Lab | undefined, leases: readonly LeaseObject[]): Leaders {
  const leaders = new Map<string, string>();
  const stores = (lab?.members ?? []).filter((member) => member.state === 'running' && !member.isCut);
  // If two etcd members report different leaders, trust the member with the higher term. The other member has not learned of the election
  // yet.
  const newest = stores
    .flatMap(({ store }) => (store === undefined ? [] : [store]))
    .sort((a, b) => b.term - a.term)[0];
  const store = newest && stores.find((member) => member.store?.id === newest.leader);
  if (store !== undefined) leaders.set('etcd', store.name);
  for (const { metadata, spec } of leases) {
    const kind = LEASES[metadata.name];
    if (kind !== undefined && spec?.holderIdentity !== undefined) leaders.set(kind, spec.holderIdentity);
  }
  for (const member of stores) if (member.isLeader === true) leaders.set(member.kind, member.name);
  return leaders;
}

export function roleOf(member: Member, leaders: Leaders): 'leader' | 'follower' | 'learner' | undefined {
  if (member.state !== 'running') return undefined;
  if (member.store?.isLearner === true) return 'learner';
  const leader = leaders.get(member.kind);
  if (leader === undefined) return undefined;
  return leader === member.name ? 'leader' : 'follower';
}
