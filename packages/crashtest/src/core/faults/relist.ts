/** Withholds watch events, and then ends the watch with 410 Gone, so that the operator has to list again. */
import type { Span } from '../run.ts';
import type { ApiRequest } from '../wire.ts';
import { kindOf, spanText } from '../words.ts';
import { type FaultType, RANK } from './fault-type.ts';

export const relist: FaultType<{ readonly type: 'relist' } & Span> = {
  atChange: ({ at, until, isWatched, penalty }) =>
    isWatched ? { fault: { type: 'relist', at, until }, rank: RANK.good + penalty } : undefined,
  inject({ at }, injection) {
    const withMissedEvents = new WeakSet<ApiRequest>();
    return {
      hiddenResource: at.resource,
      onMoment: () => injection.begin('active'),
      async onEvents(watch, isStart) {
        if (watch.resource !== at.resource) return 'deliver';
        const isBehind = injection.isBehind(watch);
        if ((await injection.phaseFor(watch, isStart)) === 'active') {
          if (!isStart) withMissedEvents.add(watch);
          await injection.released;
        }
        return (isStart ? isBehind : withMissedEvents.has(watch)) ? 'expire' : 'deliver';
      },
    };
  },
  describe: (fault) => `The ${kindOf(fault.at)} watch missed ${spanText(fault)}, and expired with 410 Gone.`,
};
