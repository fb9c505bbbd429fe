import type { Init } from '@kubelab/rpc';
import type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseId,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from '@kubelab/rpc/etcd';
import type { Credentials } from '../auth/index.ts';
import { checkKeys, checkLeaseKeys, isRoot } from '../core/auth/check-access.ts';
import { EtcdError } from '../core/errors.ts';
import { LEASE_TTL_MAX } from '../core/lessor.ts';
import { keyBytes, keyRange } from '../core/mvcc/keys.ts';
import { requestTimeoutMs } from '../shell/limits.ts';
import type { Member } from '../shell/member.ts';
import type { PeerQuestion } from '../transport/peer-types.ts';
import { header, withHeader } from './header.ts';

/**
 * etcd's Lease service. Only the leader knows a lease's remaining TTL, so the other members query the leader.
 */
export function leaseService(member: Member) {
  const { machine, options, auth } = member;
  // The minimum TTL is longer than an election, or leases would expire on every failover.
  const ttlMin = Math.ceil((1.5 * options.electionMs) / 1000);
  const leaderTimeoutMs = requestTimeoutMs(options.electionMs);

  async function grant(
    { ID, TTL }: LeaseGrantRequest,
    call?: Credentials,
  ): Promise<Init<LeaseGrantResponse>> {
    await auth.requireUser(call);
    if (TTL > LEASE_TTL_MAX) throw new EtcdError('leaseTtlTooLarge');
    const leaseGrant = { ID: ID === 0 ? newId() : ID, TTL: Math.max(Number(TTL), ttlMin) };
    return withHeader(member, await auth.propose({ leaseGrant }, call));
  }

  async function revoke(request: LeaseRevokeRequest, call?: Credentials): Promise<Init<LeaseRevokeResponse>> {
    await auth.requireUser(call);
    return withHeader(member, await auth.propose({ leaseRevoke: request }, call));
  }

  /** Renews a lease. The response header reflects the state before the renewal. */
  async function keepAlive(ID: LeaseId, call?: Credentials): Promise<Init<LeaseKeepAliveResponse>> {
    const before = header(member);
    // Keeping a lease alive requires the permission to write its keys.
    checkLeaseKeys(machine.state, await auth.requireUser(call), ID, 'write');
    return { header: before, ID, TTL: await renew(ID) };
  }

  async function timeToLive(
    request: LeaseTimeToLiveRequest,
    call?: Credentials,
  ): Promise<Init<LeaseTimeToLiveResponse>> {
    const who = await auth.requireUser(call);
    const answer = await askTimeToLive(request);
    // Check access against the lease's keys as reported by the leader, because this member's state may be out
    // of date.
    if (!isRoot(auth.store, who))
      for (const key of answer.keys ?? []) checkKeys(auth.store, who, keyRange(key), 'read');
    return answer;
  }

  /**
   * Gets a lease's remaining time from the leader, without an access check. A member that forwards this
   * request checks access itself.
   */
  async function askTimeToLive(request: LeaseTimeToLiveRequest): Promise<Init<LeaseTimeToLiveResponse>> {
    if (!member.leadership.isLeader) {
      const answer = await askLeader<LeaseTimeToLiveResponse>('LeaseTimeToLive', request);
      return { ...answer, header: header(member) };
    }
    await member.linearize();
    return ownTimeToLive(request);
  }

  function ownTimeToLive({ ID, keys }: LeaseTimeToLiveRequest): Init<LeaseTimeToLiveResponse> {
    const lease = machine.lessor.get(ID);
    if (lease === undefined) return { header: header(member), ID, TTL: -1 };
    return {
      header: header(member),
      ID,
      TTL: member.leases.remaining(ID) ?? lease.ttl,
      grantedTTL: lease.ttl,
      keys: keys ? [...lease.keys].sort().map(keyBytes) : [],
    };
  }

  async function leases(_request?: object, call?: Credentials): Promise<Init<LeaseLeasesResponse>> {
    await member.linearize();
    const who = await auth.requireUser(call);
    for (const { id } of machine.lessor.all()) checkLeaseKeys(machine.state, who, id, 'read');
    // As in etcd, the lease that expires next comes first. Only the leader knows that order.
    const rest = (id: LeaseId): number => member.leases.remaining(id) ?? 0;
    const ids = Array.from(machine.lessor.all(), ({ id }) => id).toSorted((a, b) => rest(a) - rest(b));
    return { header: header(member), leases: ids.map((ID) => ({ ID })) };
  }

  /** Returns the TTL in seconds, or 0 if the lease does not exist any more. */
  async function renew(ID: LeaseId): Promise<number> {
    if (!member.leadership.isLeader) return (await askLeader<{ TTL: number }>('LeaseRenew', { ID })).TTL;
    // Confirm leadership first, because a leader that has been deposed without noticing must not renew the
    // lease.
    await member.linearize();
    return member.leases.renew(ID);
  }

  async function askLeader<T>(question: PeerQuestion, request: object): Promise<T> {
    const { leader } = member.leadership;
    if (leader === undefined) throw new EtcdError('noLeader');
    return member.askPeer<T>(leader, question, request, leaderTimeoutMs);
  }

  function newId(): number {
    for (;;) {
      const id = 1 + options.random.int(2 ** 32) * 2 ** 20 + options.random.int(2 ** 20);
      if (machine.lessor.get(id) === undefined) return id;
    }
  }

  return { grant, revoke, keepAlive, timeToLive, askTimeToLive, leases, renew };
}
