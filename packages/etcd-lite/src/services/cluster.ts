import type { Init } from '@kubelab/rpc';
import type {
  MemberAddRequest,
  MemberAddResponse,
  Member as MemberInfo,
  MemberListRequest,
  MemberListResponse,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MemberUpdateRequest,
} from '@kubelab/rpc/etcd';
import { EtcdError } from '../core/errors.ts';
import {
  type MemberRecord,
  memberIdOf,
  type NewMember,
  raftIdOf,
} from '../core/members/replicated-members.ts';
import { isUrl } from '../flags/urls.ts';
import type { Member } from '../shell/member.ts';
import { newMemberId } from '../shell/membership/initial-cluster.ts';
import { header } from './header.ts';

/** etcd's Cluster service. */
export function clusterService(member: Member) {
  const { options, membershipManager } = member;

  async function add(request: MemberAddRequest): Promise<Init<MemberAddResponse>> {
    const peerUrls = validUrls(request.peerURLs);
    const isReplacement = request.replaces !== 0;
    const added: NewMember = {
      raftId: newMemberId(peerUrls, options.clock.now()),
      peerUrls,
      isLearner: isReplacement || request.isLearner,
      autoPromote: isReplacement || (request.isLearner && request.autoPromote),
    };
    const { learnersMax } = membershipManager;
    const members = await membershipManager.changes.change(
      isReplacement
        ? { kind: 'replace', raftId: raftIdOf(request.replaces), member: added, learnersMax }
        : { kind: 'add', member: added, learnersMax },
    );
    const { raftId, isLearner } = added;
    return { ...listed(members), member: { ID: memberIdOf(raftId), peerURLs: peerUrls, isLearner } };
  }

  async function remove({ ID }: MemberRemoveRequest): Promise<Init<MemberListResponse>> {
    return listed(await membershipManager.changes.change({ kind: 'remove', raftId: raftIdOf(ID) }));
  }

  async function promote({ ID }: MemberPromoteRequest): Promise<Init<MemberListResponse>> {
    return listed(await membershipManager.changes.change({ kind: 'promote', raftId: raftIdOf(ID) }));
  }

  /**
   * Updates a member's peer URLs. Invalid URLs are rejected, because once in the log they would crash every
   * member that tries to connect to them, as they do in etcd.
   */
  async function update({ ID, peerURLs }: MemberUpdateRequest): Promise<Init<MemberListResponse>> {
    validUrls(peerURLs);
    await member.propose({ memberUpdate: { raftId: raftIdOf(ID), peerUrls: [...peerURLs] } });
    return listed(member.clusterView.members.all());
  }

  async function list({ linearizable }: MemberListRequest): Promise<Init<MemberListResponse>> {
    if (linearizable) await member.linearize();
    return listed(member.clusterView.members.all());
  }

  /** Builds a member list response. As in etcd, its header has no revision. */
  function listed(members: readonly MemberRecord[]): Init<MemberListResponse> {
    return { header: header(member, 0), members: members.map(infoOf) };
  }

  return { add, remove, update, promote, list };
}

function infoOf({ raftId, name, peerUrls, clientUrls, isLearner }: MemberRecord): MemberInfo {
  return { ID: memberIdOf(raftId), name, peerURLs: peerUrls, clientURLs: clientUrls, isLearner };
}

/** Returns the URLs trimmed and sorted, like etcd's `types.NewURLs`. */
function validUrls(urls: readonly string[]): string[] {
  const trimmed = urls.map((url) => url.trim());
  if (trimmed.length === 0 || !trimmed.every(isUrl)) throw new EtcdError('memberBadUrls');
  return trimmed.sort();
}
