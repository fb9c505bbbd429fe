/** Restarts the operator once the cluster has settled after the workload, so that it has to rebuild its state from the final objects. */
import type { Moment } from '../run.ts';
import { type FaultType, RANK } from './fault-type.ts';

/**
 * The `restart` fault. Its `at` field is the workload's last step, which only positions the trial in the plan and does not trigger the
 * restart.
 */
export const restart: FaultType<{ readonly type: 'restart'; readonly at: Moment }> = {
  inRun: ({ lastStep: at }) =>
    at === undefined ? [] : [{ fault: { type: 'restart', at }, rank: RANK.first }],
  inject: (_, injection) => ({
    onQuiet() {
      injection.begin('over');
      injection.killOperator();
    },
  }),
  describe: () => 'Restarted after the workload.',
};
