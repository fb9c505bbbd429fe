/** Candidates and pre-candidates count votes, and step down for a leader of the same term (Raft §5.2). */
import type { Core } from './core.ts';
import { learnCommit, recordVote } from './election.ts';
import { stepFollower } from './follower.ts';
import type { Message, PreVoteResponseMessage, VoteResponseMessage } from './messages.ts';

export function stepCandidate(core: Core, message: Message): void {
  switch (message.type) {
    case 'append':
    case 'heartbeat':
    case 'commit':
    case 'snapshot':
      core.becomeFollower(message.term, message.from);
      return stepFollower(core, message);
    case 'pre-vote-response':
    case 'vote-response':
      return handleAnswer(core, message);
    // Requests are dropped, because there is no leader to forward them to. All other messages are for other roles.
    default:
      return;
  }
}

function handleAnswer(core: Core, message: PreVoteResponseMessage | VoteResponseMessage): void {
  learnCommit(core, message);
  // RAFT-10: stop campaigning if the voter's commit index has revealed a committed configuration change. That change has to be applied
  // first.
  if (core.log.hasUnappliedConf()) return core.becomeFollower(core.term, undefined);
  if (message.type === 'pre-vote-response') {
    // Count a pre-vote response only in the pre-vote that requested it, not in the real election or a later pre-vote.
    const isOurs = core.role === 'pre-candidate' && (!message.granted || message.term === core.term + 1);
    if (isOurs) recordVote(core, message.from, message.granted);
  } else if (core.role === 'candidate') {
    recordVote(core, message.from, message.granted);
  }
}
