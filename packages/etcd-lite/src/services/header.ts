import type { ResponseHeader } from '@kubelab/rpc/etcd';
import type { Member } from '../shell/member.ts';

/** The response header: the member that answers, and the store's revision, or `revision` if the request determined it. */
export function header(member: Member, revision?: number): ResponseHeader {
  const { clusterId, id } = member.clusterView;
  return {
    clusterId,
    memberId: id,
    revision: revision ?? member.machine.store.revision,
    raftTerm: member.leadership.term,
  };
}

/** Completes the header of an applied request's response. */
export function withHeader(member: Member, response: object): { header: ResponseHeader } {
  const revision = (response as { header?: { revision?: number } }).header?.revision;
  return { ...response, header: header(member, revision) };
}
