/** Commits one of the operator's writes, but drops the response. */
import type { Moment } from '../run.ts';
import { actionText } from '../words.ts';
import { type FaultType, RANK } from './fault-type.ts';

export const lostResponse: FaultType<{ readonly type: 'lost-response'; readonly at: Moment }> = {
  atWrite: ({ at, isDuplicable, penalty }) => ({
    fault: { type: 'lost-response', at },
    // Inject this fault first into create requests with a generated name, because retrying one creates a
    // duplicate. Most other writes are safe to retry.
    rank: isDuplicable ? RANK.high : RANK.medium + penalty,
  }),
  inject: (_, injection) => ({
    onCommitted() {
      injection.begin('over');
      injection.hasSeenError = true;
    },
  }),
  describe: ({ at }) => `Got no response after ${actionText(at)}, although the write succeeded.`,
};
