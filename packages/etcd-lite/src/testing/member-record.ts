import type { MemberRecord } from '../core/members/replicated-members.ts';

/** A voter with that id, a name and a peer URL, which has not started yet. */
export function memberRecord(raftId: string, more: Partial<MemberRecord> = {}): MemberRecord {
  return {
    raftId,
    name: raftId,
    peerUrls: [`http://${raftId}`],
    clientUrls: [],
    isLearner: false,
    autoPromote: false,
    incarnation: '',
    ...more,
  };
}
