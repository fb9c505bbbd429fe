import type { Lease } from '@kubelab/api';
import { describeGracePeriod, longerGracePeriodOf } from '@kubelab/api/grace-period';
import { leadersOf, type Member } from '@kubelab/inspect/members';
import type { EndpointSliceLike, NodeLike, PodLike } from '@kubelab/inspect/objects';
import { type ClusterState, heartbeatOf } from '@kubelab/inspect/stopwatch';
import type { Connection } from '../cluster/follow-list.ts';
import { Mirror } from '../cluster/mirror.ts';
import type { StoreReader } from '../control/store-status.ts';

/**
 * Returns the part of the cluster's state that reacts to a fault, or undefined while it is being read. Throws
 * if it cannot be read. `isHarmed` is false until the fault may have happened.
 */
export type Look = (members: readonly Member[], isHarmed: boolean) => Promise<ClusterState | undefined>;

/** After a fault of any other member, nothing is moved or elected. */
export const TIMED_KINDS: readonly string[] = ['node', 'etcd', 'scheduler', 'controller-manager'];

const LEASES = '/apis/coordination.k8s.io/v1/namespaces';
const NO_OBJECTS = { nodes: [], pods: [], slices: [] };

/** Observes what follows a fault of this member, until `signal` is aborted. */
export function observe(
  connection: Connection,
  store: StoreReader,
  member: Member,
  signal: AbortSignal,
): Look {
  const { name, kind } = member;
  if (kind === 'etcd') return (members, isHarmed) => etcdLeader(store, members, isHarmed ? name : undefined);
  if (!TIMED_KINDS.includes(kind)) return () => Promise.resolve(NO_OBJECTS);

  const leases = new Mirror<Lease>(connection, `${LEASES}/kube-system/leases`, signal);
  if (kind !== 'node')
    return async (members) =>
      areLoaded(leases) ? { ...NO_OBJECTS, leader: leadersOf(members, leases.items).get(kind) } : undefined;

  const nodes = new Mirror<NodeLike>(connection, '/api/v1/nodes', signal);
  const pods = new Mirror<PodLike>(connection, '/api/v1/pods', signal);
  const slices = new Mirror<EndpointSliceLike>(
    connection,
    '/apis/discovery.k8s.io/v1/endpointslices',
    signal,
  );
  const own = new Mirror<Lease>(
    connection,
    `${LEASES}/kube-node-lease/leases?fieldSelector=metadata.name=${name}`,
    signal,
  );
  return async () => {
    if (!areLoaded(leases, nodes, pods, slices, own)) return undefined;
    const longer = longerGracePeriodOf(leases.items, name);
    return {
      nodes: nodes.items,
      pods: pods.items,
      slices: slices.items,
      heartbeat: heartbeatOf(own.items[0]),
      gracePeriod: longer && describeGracePeriod(longer),
    };
  };
}

function areLoaded(...mirrors: readonly { isLoaded: boolean; error: string | undefined }[]): boolean {
  const error = mirrors.find((each) => !each.isLoaded && each.error !== undefined)?.error;
  if (error !== undefined) throw new Error(error);
  return mirrors.every(({ isLoaded }) => isLoaded);
}

/** Asks only the members that can respond, because waiting for the others would delay the result. */
async function etcdLeader(
  store: StoreReader,
  members: readonly Member[],
  harmed?: string,
): Promise<ClusterState> {
  const asked = members.filter(({ name, state, isCut }) => name !== harmed && state === 'running' && !isCut);
  const stores = await store.read(asked.map(({ name }) => name));
  if (stores.size === 0) throw new Error('no etcd member responds');

  const known = asked.map((member) => ({ ...member, store: stores.get(member.name) }));
  // Until the others have elected one of themselves, they follow the harmed member or nobody.
  return { ...NO_OBJECTS, leader: leadersOf(known, []).get('etcd') ?? harmed };
}
