/** Kills the operator right after one of its writes, before it gets the response. */
import type { Moment } from '../run.ts';
import { actionText } from '../words.ts';
import { type FaultType, RANK } from './fault-type.ts';

export const crash: FaultType<{ readonly type: 'crash'; readonly at: Moment }> = {
  atWrite: ({ at, isLast, penalty }) => ({
    fault: { type: 'crash', at },
    rank: RANK.best + penalty,
    isLikely: !isLast,
  }),
  inject: (_, injection) => ({ onCommitted: () => injection.killOperator('over') }),
  describe: ({ at }) => `Killed after ${actionText(at)}.`,
};
