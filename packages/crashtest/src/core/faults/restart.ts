/**
 * Restarts the operator once the cluster has settled after the workload, so that it has to rebuild its state
 * from the final objects.
 */
import type { Moment } from '../run.ts';
import { type FaultType, RANK } from './fault-type.ts';

/**
 * The `restart` fault. Unlike in other faults, the `at` field is not a trigger. It holds the workload's last
 * step, and only determines the trial's position in the plan.
 */
export const restart: FaultType<{ readonly type: 'restart'; readonly at: Moment }> = {
  inRun: ({ lastStep: at }) =>
    at === undefined ? [] : [{ fault: { type: 'restart', at }, rank: RANK.best }],
  inject: (_, injection) => ({ onQuiet: () => injection.killOperator('over') }),
  describe: () => 'Restarted after the workload.',
};
