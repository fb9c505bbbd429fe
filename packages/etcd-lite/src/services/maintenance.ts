import type { Init } from '@kubelab/rpc';
import {
  AlarmAction,
  type AlarmRequest,
  type AlarmResponse,
  type DefragmentResponse,
  type MoveLeaderRequest,
  type MoveLeaderResponse,
  type StatusResponse,
} from '@kubelab/rpc/etcd';
import type { Credentials } from '../auth/index.ts';
import { EtcdError } from '../core/errors.ts';
import { raftIdOf } from '../core/members/replicated-members.ts';
import type { Member } from '../shell/member.ts';
import { header, withHeader } from './header.ts';

/**
 * The etcd version reported to clients, which use it to enable features. Kubernetes requires at least 3.5.13
 * for consistent reads from its watch cache.
 */
export const ETCD_VERSION = '3.5.21';
/** etcd reports the version that all members support. Here all members have the same version. */
export const CLUSTER_VERSION = ETCD_VERSION.replace(/\.\d+$/, '.0');
/** The version of the database schema, which is that of etcd 3.5. */
export const STORAGE_VERSION = '3.5.0';

/** etcd's Maintenance service. */
export function maintenanceService(member: Member) {
  const { machine, options } = member;

  /** Returns this member's local status, which does not require a quorum. */
  function status(): Init<StatusResponse> {
    const { term, commit, lastIndex, applied, isLearner } = member.raft.status();
    return {
      header: header(member),
      version: ETCD_VERSION,
      dbSize: member.diskBytes,
      dbSizeInUse: machine.store.bytes,
      dbSizeQuota: options.quotaBytes,
      leader: member.clusterView.idOf(member.leadership.leader),
      raftIndex: Math.max(commit, lastIndex),
      raftTerm: term,
      raftAppliedIndex: applied,
      isLearner,
      storageVersion: STORAGE_VERSION,
      errors: [
        ...(member.leadership.leader === undefined ? ['etcdserver: no leader'] : []),
        ...(member.isDiskFull ? [new EtcdError('diskFull').message] : []),
        ...machine.state.alarms
          .values()
          .map(({ memberID, alarm }) => `memberID:${memberID} alarm:${ALARM_NAMES[alarm]} `),
      ],
    };
  }

  async function alarm(request: AlarmRequest, call?: Credentials): Promise<Init<AlarmResponse>> {
    if (request.action !== AlarmAction.GET) {
      await member.auth.requireRoot(call);
      return withHeader(member, await member.propose({ alarm: request }));
    }
    await member.auth.requireUser(call);
    const alarms = [...machine.state.alarms.values()];
    return {
      header: header(member),
      alarms: alarms.filter((raised) => request.alarm === 0 || raised.alarm === request.alarm),
    };
  }

  /**
   * Defragments by writing a checkpoint, which frees the space of data that is no longer needed. Requests are
   * served in the meantime.
   */
  async function defragment(): Promise<Init<DefragmentResponse>> {
    const before = member.diskBytes;
    await member.checkpoint();
    options.log.info('defragmented', { before, after: member.diskBytes });
    // As in etcd, the response has no header.
    return {};
  }

  async function moveLeader({ targetID }: MoveLeaderRequest): Promise<Init<MoveLeaderResponse>> {
    if (!member.leadership.isLeader) throw new EtcdError('notLeader');
    const target = member.clusterView.members.get(raftIdOf(targetID));
    if (target === undefined || target.isLearner) throw new EtcdError('badLeaderTransferee');
    if (targetID !== member.clusterView.id) await member.membershipManager.handover.transfer(target.raftId);
    // As in etcd, the response has no header.
    return {};
  }

  return { status, alarm, defragment, moveLeader };
}

const ALARM_NAMES = ['NONE', 'NOSPACE', 'CORRUPT'] as const;
