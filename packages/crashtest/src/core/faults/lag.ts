/** Holds back the watch events of one resource, so that the operator works with a stale cache. */
import type { Moment } from '../run.ts';
import { changeText, kindOf } from '../words.ts';
import { type FaultType, RANK } from './fault-type.ts';

const SLOW_EVENT_MS = 100;

export const lag: FaultType<{ readonly type: 'lag'; readonly at: Moment }> = {
  atWrite({ at, isWatched, isDuplicable }) {
    // Try creations first, because an operator that does not see an object that it has just created often creates it again.
    const rank = isDuplicable ? RANK.best : at.action === 'create' ? RANK.good : RANK.medium;
    return isWatched ? { fault: { type: 'lag', at }, rank } : undefined;
  },
  atChange: ({ at, isWatched, penalty }) =>
    isWatched ? { fault: { type: 'lag', at }, rank: RANK.low + penalty } : undefined,
  whyImpossible: ({ hasRead }) =>
    hasRead('watch') ? undefined : 'lag and relist: the operator has no HTTP watches',
  inject: ({ at }, injection) => ({
    onMoment: () => injection.begin('active'),
    async onEvents(watch, isStart) {
      if (watch.resource === at.resource) {
        if ((await injection.phaseFor(watch, isStart)) === 'active') await injection.released;
        return 'deliver';
      }
      if (isStart || injection.phase !== 'active' || !injection.writtenResources.has(watch.resource))
        return 'deliver';
      // This watch is not the lagging one, but the operator writes to its resource. Deliver its events one at a time, so that the operator
      // sees every intermediate state. This matters because operators often compare two caches, for example to check that a child object
      // listed in its owner's status exists.
      await injection.delayEvent(SLOW_EVENT_MS);
      return 'deliver-one';
    },
  }),
  describe: ({ at }) => `The ${kindOf(at)} watch lagged behind, starting with ${changeText(at)}.`,
};
