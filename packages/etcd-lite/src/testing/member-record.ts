import type { MemberRecord } from '../core/members/replicated-members.ts';

/**
 * Returns the record of a voting member that has not started yet. Its name and peer URL are derived from
 * `raftId`.
 */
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
