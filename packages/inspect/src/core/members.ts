/** A node or component of the lab, as reported by the control service. */
export interface Member {
  readonly name: string;
  readonly kind: string;
  readonly state: 'running' | 'paused' | 'restarting' | 'down';
  readonly isCut: boolean;
  readonly store?: StoreStatus | undefined;
  /** The path to the upstream binary, if the member runs one instead of kubelab's implementation. */
  readonly program?: string | undefined;
  /** Only set if the member is a leader whose leadership is not recorded in a Lease. */
  readonly isLeader?: boolean | undefined;
  /** True if the control service runs in this member. */
  readonly runsControl?: boolean | undefined;
}

export interface StoreStatus {
  readonly id: string;
  readonly leader: string;
  readonly isLearner: boolean;
  readonly term: number;
  readonly index: number;
}

export type Operation = 'kill' | 'pause' | 'resume' | 'start' | 'stop' | 'cut' | 'reconnect';

/** The label that the recovery stopwatch shows for each fault. Operations without an entry are not faults. */
export const FAULTS: Partial<Record<Operation | 'reset', string>> = {
  kill: 'killed',
  stop: 'stopped',
  pause: 'paused',
  cut: 'cut off',
};

interface LeaseLike {
  readonly metadata: { readonly name: string };
  readonly spec?: { readonly holderIdentity?: string | undefined } | undefined;
}

/** The leader of each kind of component that uses leader election. */
export type Leaders = ReadonlyMap<string, string>;

const LEASES: Readonly<Record<string, string>> = {
  'kube-scheduler': 'scheduler',
  'kube-controller-manager': 'controller-manager',
};

/**
 * Returns the leader of each kind of component. etcd members report their leader directly; the other
 * components record it in their Leases.
 */
export function leadersOf(members: readonly Member[], leases: readonly LeaseLike[]): Leaders {
  const leaders = new Map<string, string>();
  const stores = members.filter((member) => member.state === 'running' && !member.isCut);
  // If two etcd members report different leaders, trust the member with the higher term. The other member has
  // not learned of the election yet.
  const newest = stores
    .flatMap(({ store }) => (store === undefined ? [] : [store]))
    .sort((a, b) => b.term - a.term)[0];
  const store = newest && stores.find((member) => member.store?.id === newest.leader);
  if (store !== undefined) leaders.set('etcd', store.name);
  for (const { metadata, spec } of leases) {
    const kind = LEASES[metadata.name];
    // Upstream's programs hold their Lease under another name.
    const holder = members.find(({ name }) => name === spec?.holderIdentity);
    if (kind !== undefined && holder !== undefined) leaders.set(kind, holder.name);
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
