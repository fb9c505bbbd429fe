/**
 * Delays one of the operator's writes before it reaches the API server, so that other controllers and the
 * workload write first.
 */
import { isWorkloadStep } from '../outcome.ts';
import { actionText } from '../words.ts';
import { type FaultType, isPendingWrite, type PendingWrite, RANK } from './fault-type.ts';

type LateWrite = { readonly type: 'late-write' } & PendingWrite;

export const lateWrite: FaultType<LateWrite> = {
  atWrite({ at, write: { subresource }, earlierWrites, laterSteps }) {
    // Delaying the write only matters if another client later changes the same object, or if the workload has
    // further steps.
    const others = laterSteps.filter(({ write }) => write === undefined);
    const isContested = others.some(({ moment }) => moment.object === at.object);
    if (!isContested && !others.some(isWorkloadStep)) return undefined;
    return {
      fault: { type: 'late-write', at, subresource, earlierWrites },
      rank: isContested ? RANK.good : RANK.low,
    };
  },
  inject: ({ at, subresource, earlierWrites }, injection) => ({
    async beforeRequest(request, body) {
      const isSimilar =
        request.verb === 'write' && request.resource === at.resource && request.subresource === subresource;
      if (!isSimilar || injection.phase !== 'armed') return;
      const target = await injection.targetOf(request, body);
      const earlier = injection.writes.filter(({ change }) => injection.idOf(change.object) === at.object);
      if (target !== at.object || earlier.length < earlierWrites || injection.phase !== 'armed') return;
      injection.begin('active');
      await injection.released;
    },
  }),
  describe: ({ at }) => `Was delayed while ${actionText(at)}.`,
  isValid: isPendingWrite,
};
