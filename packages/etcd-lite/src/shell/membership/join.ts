import type { Clock, Logger } from '@kubelab/component-base';
import { RpcError } from '@kubelab/rpc';
import { nextJoinStep, stepByLeader } from '../../core/members/join-step.ts';
import { type MemberRecord, memberIdOf, plainRecord } from '../../core/members/replicated-members.ts';
import { REMOVED_TEXT } from '../../transport/caller.ts';
import type { PeerCall } from '../../transport/peer-calls.ts';
import type { ClusterDescription, JoinRequest, JoinResponse } from '../../wire.ts';
import { type Founding, foundingOf, NOTHING } from './founding.ts';
import type { InitialCluster, InitialMember } from './initial-cluster.ts';

export interface JoinOptions {
  readonly cluster: InitialCluster;
  readonly call: PeerCall;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called once this member is known to have no data, so that it can report this to other members. */
  readonly onFresh: () => void;
  /**
   * Reports whether the given member has sent this member a Describe request. Only members without data send
   * Describe requests.
   */
  readonly hasAsked: (raftId: string) => boolean;
}

/** Thrown when this member has been removed from the cluster and must stop. */
export class RemovedError extends Error {
  constructor() {
    super(REMOVED_TEXT);
    this.name = 'RemovedError';
  }
}

/**
 * Thrown if the cluster's member list does not match the flags. As in etcd, the process exits with 1, not
 * with the exit code for an invalid flag.
 */
class OtherMembersError extends Error {}

const POLL_MS = 40;
const POLL_SLOW_MS = 400;
/**
 * The number of initial polls that use a short interval, in case all members are starting at the same time.
 */
const QUICK_POLLS = 100;
const DESCRIBE_TIMEOUT_MS = 1000;
/** The timeout for a member replacement to be committed and applied. */
const JOIN_TIMEOUT_MS = 10_000;
/** How long a joining member looks for a leader. */
const LEADER_TIMEOUT_MS = 5000;
/** etcd's time limit for asking one peer about an existing cluster. */
const EXISTING_TIMEOUT_MS = 10_000;

/**
 * Returns the function that joins the cluster when a member starts without data. If the member was removed
 * from the cluster, that function calls `onRemoved` and never resolves.
 */
export function makeJoin(
  options: JoinOptions & { readonly isNew: boolean; readonly onRemoved: () => void },
): () => Promise<Founding> {
  return async () => {
    try {
      return await (options.isNew ? joinAsNew(options) : joinExisting(options));
    } catch (error) {
      if (!(error instanceof RemovedError)) throw error;
      options.log.error(error.message, { advice: 'to bring the member back, add it as a new member' });
      options.onRemoved();
      return new Promise(() => undefined);
    }
  };
}

/**
 * Starts a member that has no data and was given `--initial-cluster-state=new`. Either the cluster really is
 * new or this member has lost its data, so the function polls the other members to find out which. It keeps
 * waiting while too few members respond, because without them the cluster could not commit anything anyway.
 */
export async function joinAsNew(options: JoinOptions): Promise<Founding> {
  const { cluster, clock, log, call, hasAsked } = options;
  const others = cluster.members.filter((member) => member !== cluster.self);
  options.onFresh();
  if (others.length === 0) return foundingOf(cluster);
  const asking = { raftId: cluster.self.raftId };
  const answers = new Map<string, ClusterDescription>();
  const stop = new AbortController();
  let nextAnswer = Promise.withResolvers<void>();
  for (const other of others) void poll(other);
  try {
    for (;;) {
      const seen = nextAnswer.promise;
      const step = nextJoinStep(cluster.id, cluster.members.length, [...answers.values()], hasAsked);
      if (step.kind === 'foreign') throw new ClusterMismatchError(cluster.id, step.clusterId);
      if (step.kind === 'found') {
        return { ...foundingOf(cluster), term: step.term, vote: cluster.self.raftId };
      }
      if (step.kind === 'join') {
        log.info('the cluster already exists, contacting its leader', { leader: step.leader });
        const joined = await tryJoin(options, step.urls, cluster.self.raftId, cluster.id);
        if (joined !== undefined) return joined;
        await clock.sleep(POLL_SLOW_MS);
      }
      await seen;
    }
  } finally {
    stop.abort();
  }

  async function poll({ raftId, peerUrls }: InitialMember): Promise<void> {
    for (let count = 0; !stop.signal.aborted; count++) {
      try {
        const url = peerUrls[count % peerUrls.length] ?? '';
        answers.set(raftId, await call<ClusterDescription>(url, 'Describe', asking, DESCRIBE_TIMEOUT_MS));
        nextAnswer.resolve();
        nextAnswer = Promise.withResolvers();
      } catch (err) {
        log.debug('peer is not responding yet', { peer: raftId, err });
      }
      if (count === QUICK_POLLS) log.info('waiting for the other members', { answered: answers.size });
      await clock.sleep(count < QUICK_POLLS ? POLL_MS : POLL_SLOW_MS);
    }
  }
}

/**
 * Starts a member that has no data and `--initial-cluster-state=existing`, fetching its identity from the
 * other members. Throws an error with etcd's message if the flags do not match the cluster.
 */
export async function joinExisting(options: JoinOptions): Promise<Founding> {
  const { clock, log } = options;
  const untilMs = clock.monotonic() + LEADER_TIMEOUT_MS;
  for (;;) {
    const { description, self } = await identifySelf(options);
    const { clusterId, members, term } = description;
    const step = stepByLeader([description]);
    log.info('joining a cluster', { cluster: clusterId.toString(16), member: self.raftId });
    if (step.kind === 'join') {
      const joined = await tryJoin(options, step.urls, self.raftId, clusterId);
      if (joined !== undefined) return joined;
    }
    const voterCount = members.filter(({ isLearner }) => !isLearner).length;
    const isSecondVoter = !self.isLearner && voterCount === 2 && self.clientUrls.length === 0;
    // In a cluster of two voters, this member may start without a leader, because the other voter has every
    // entry that this member could have acknowledged.
    //
    // With three voters that would be unsafe. One voter may lack an entry that this member and the third
    // voter committed. Since this member has lost its data, it could vote for the voter that lacks the entry.
    if (step.kind === 'wait' && isSecondVoter) {
      return newcomer(options, clusterId, { raftId: self.raftId, term, vote: self.raftId, members });
    }
    if (clock.monotonic() > untilMs) throw new NoLeaderError(self.raftId);
    await clock.sleep(POLL_SLOW_MS);
  }
}

class NoLeaderError extends Error {
  constructor(raftId: string) {
    super(`the cluster has no leader, which member ${raftId} needs in order to rejoin without its data`);
    this.name = 'NotAdmittedError';
  }
}

/** The peers in the flags belong to another cluster. */
class ClusterMismatchError extends Error {
  constructor(own: number, found: number) {
    super(
      `cluster ID mismatch: the flags describe cluster ${own.toString(16)}, its peers belong to ${found.toString(16)}; ` +
        'check --initial-cluster and --initial-cluster-token, or join with --initial-cluster-state=existing',
    );
    this.name = 'ClusterMismatchError';
  }
}

/**
 * Sends a Join request to the leader. Returns undefined if the recipient is no longer the leader, or cannot
 * admit the joining member yet.
 */
async function tryJoin(
  options: JoinOptions,
  leaderUrls: readonly string[],
  raftId: string,
  clusterId: number,
): Promise<Founding | undefined> {
  const { cluster, call, log } = options;
  const { name, peerUrls } = cluster.self;
  const request: JoinRequest = { raftId, name, peerUrls };
  for (const url of leaderUrls) {
    // Skip the request if the reported leader's URL is this member's own. That happens if this member was the
    // leader before it lost its data, and the others have not yet noticed that it stopped.
    if (peerUrls.includes(url)) return undefined;
    try {
      const joined = await call<JoinResponse>(url, 'Join', request, JOIN_TIMEOUT_MS);
      const isFounder = joined.raftId === cluster.self.raftId && clusterId === cluster.id;
      if (!isFounder) return newcomer(options, clusterId, joined);
      return { ...foundingOf(cluster), term: joined.term, vote: joined.vote };
    } catch (err) {
      if (err instanceof RpcError && err.details === REMOVED_TEXT) throw new RemovedError();
      log.info('the leader has not admitted this member yet', { leader: url, err });
    }
  }
  return undefined;
}

function newcomer(
  { cluster }: JoinOptions,
  clusterId: number,
  { raftId, term, vote, members }: JoinResponse,
): Founding {
  const { name } = cluster.self;
  return {
    clusterId,
    raftId,
    name,
    isFounder: false,
    first: NOTHING,
    term,
    vote,
    members: members.map(plainRecord),
  };
}

/**
 * Queries the peers for this member's identity, and uses the first response that matches the flags. A peer
 * may not know yet that this member was added, so a mismatch is only an error if no other peer matches.
 */
async function identifySelf({ cluster, call, log }: JoinOptions) {
  const urls = cluster.members
    .filter((member) => member !== cluster.self)
    .flatMap(({ peerUrls }) => peerUrls);
  let refusal: Error | undefined;
  for (const url of urls.toSorted()) {
    try {
      const description = await call<ClusterDescription>(url, 'Describe', {}, EXISTING_TIMEOUT_MS);
      if (description.members.length > 0) return { description, self: validate(cluster, description) };
    } catch (err) {
      if (err instanceof OtherMembersError || err instanceof RemovedError) refusal ??= err;
      else log.warn('failed to get cluster response', { address: url, err });
    }
  }
  if (refusal !== undefined) throw refusal;
  throw new Error(
    'cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs',
  );
}

/**
 * Checks that the flags list exactly the current members, like etcd's `ValidateClusterAndAssignIDs`. Returns
 * this member's record.
 */
function validate(cluster: InitialCluster, { members, removedMembers }: ClusterDescription): MemberRecord {
  const names = members.map(({ raftId, peerUrls }) => `{${raftId} ${peerUrls.join(',')}}`).join(' ');
  const fail = (why: string): never => {
    throw new OtherMembersError(`error validating peerURLs ${names}: ${why}`);
  };
  const same = ({ peerUrls }: InitialMember | MemberRecord): string => peerUrls.toSorted().join(',');
  const self = members.find((member) => same(member) === same(cluster.self));
  if (self === undefined && removedMembers.includes(cluster.self.raftId)) throw new RemovedError();
  if (members.length !== cluster.members.length) fail('member count is unequal');
  for (const member of members) {
    if (cluster.members.some((flag) => same(flag) === same(member))) continue;
    fail(
      `PeerURLs: no match found for existing member (${memberIdOf(member.raftId).toString(16)}, [${same(member)}])`,
    );
  }
  if (self === undefined) return fail(`couldn't find local name "${cluster.self.name}" in the cluster`);
  return self;
}
