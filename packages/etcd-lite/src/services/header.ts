import type { ResponseHeader } from '@kubelab/rpc/etcd';
import type { Member } from '../shell/member.ts';

/** Builds the response header for this member. `revision` defaults to the store's current revision. */
export function header(member: Member, revision?: number): ResponseHeader {
  const { clusterId, id } = member.clusterView;
  return {
    clusterId,
    memberId: id,
    revision: revision ?? member.machine.store.revision,
    raftTerm: member.leadership.term,
  };
}

/** Adds the full header to the response of an applied request, preserving its revision. */
export function withHeader(member: Member, response: object): { header: ResponseHeader } {
  const revision = (response as { header?: { revision?: number } }).header?.revision;
  return { ...response, header: header(member, revision) };
}
