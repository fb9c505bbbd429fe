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
    // A candidate drops requests, because it has no leader to forward them to. It also drops the remaining
    // message types, which are meant for other roles.
    default:
      return;
  }
}

function handleAnswer(core: Core, message: PreVoteResponseMessage | VoteResponseMessage): void {
  learnCommit(core, message);
  // RAFT-10: the commit index in the response may show that a configuration change is committed. If so, stop
  // campaigning, because the change must be applied first.
  if (core.log.hasUnappliedConf()) return core.becomeFollower(core.term, undefined);
  if (message.type === 'pre-vote-response') {
    // Count a pre-vote response only during the pre-vote round that it answers. Ignore it during the real
    // election or a later round.
    const isOurs = core.role === 'pre-candidate' && (!message.granted || message.term === core.term + 1);
    if (isOurs) recordVote(core, message.from, message.granted);
  } else if (core.role === 'candidate') {
    recordVote(core, message.from, message.granted);
  }
}
