/**
 * The `downtime` fault makes the operator miss a change. It stops the operator just before the change would
 * reach it, and restarts the operator after the change has been overwritten.
 */
import { hasBlockingWebhook, type Span } from '../run.ts';
import { spanText } from '../words.ts';
import { type FaultType, RANK } from './fault-type.ts';

export const downtime: FaultType<{ readonly type: 'downtime' } & Span> = {
  atChange: ({ at, until, penalty }) => ({
    fault: { type: 'downtime', at, until },
    rank: RANK.high + penalty,
  }),
  whyImpossible: ({ outcomes }) =>
    outcomes.some(({ run }) => hasBlockingWebhook(run.final))
      ? 'downtime: a webhook would reject the workload while the operator is down'
      : undefined,
  inject: ({ at }, injection) => ({
    keepsOperatorDown: true,
    onMoment: () => injection.killOperator('active'),
    async onEvents(watch, isStart) {
      if (watch.resource === at.resource && (await injection.phaseFor(watch, isStart)) === 'active')
        await injection.released;
      return 'deliver';
    },
  }),
  describe: (fault) => `Was down during ${spanText(fault)}.`,
};
