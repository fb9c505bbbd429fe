/** Holds back the watch events of one resource, so that the operator works with a stale cache. */
import type { Moment } from '../run.ts';
import { changeText, kindOf } from '../words.ts';
import { type FaultType, RANK } from './fault-type.ts';

const SLOW_EVENT_MS = 100;

export const lag: FaultType<{ readonly type: 'lag'; readonly at: Moment }> = {
  atWrite({ at, write, isWatched, isDuplicable }) {
    // An operator that does not see its own write may repeat it. The server only rejects the repetition if
    // the write has a `resourceVersion`, or creates an object with a fixed name.
    const isUnprotected = at.action === 'create' ? isDuplicable : !write.isGuarded;
    const rank = at.action === 'create' ? RANK.best : at.action === 'update' ? RANK.good : RANK.high;
    return isWatched ? { fault: { type: 'lag', at }, rank, isLikely: isUnprotected } : undefined;
  },
  atChange: ({ at, isWatched, penalty }) =>
    isWatched ? { fault: { type: 'lag', at }, rank: RANK.low + penalty } : undefined,
  whyImpossible: ({ hasRead }) =>
    hasRead('watch') ? undefined : 'lag and relist: the operator has no HTTP watches',
  inject: ({ at }, injection) => ({
    hiddenResource: at.resource,
    onMoment: () => injection.begin('active'),
    async onEvents(watch, isStart) {
      if (watch.resource === at.resource) {
        if ((await injection.phaseFor(watch, isStart)) === 'active') await injection.released;
        return 'deliver';
      }
      if (isStart || injection.phase !== 'active' || !injection.writtenResources.has(watch.resource))
        return 'deliver';
      // This watch is not the lagging one, but the operator writes to its resource. Deliver its events one at
      // a time, so that the operator sees every intermediate state. This matters because operators often
      // compare two caches, for example to check that a child object listed in its owner's status exists.
      await injection.delayEvent(SLOW_EVENT_MS);
      return 'deliver-one';
    },
  }),
  describe: ({ at }) => `The ${kindOf(at)} watch lagged behind, starting with ${changeText(at)}.`,
};
