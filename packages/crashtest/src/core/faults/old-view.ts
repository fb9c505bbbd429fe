/**
 * Restarts the operator, and then serves it the stale cluster state from just before the change that
 * `fault.at` identifies. The restart happens when the change in `fault.until` occurs. If `fault.until` is not
 * set, it happens after the workload.
 */
import type { Span } from '../run.ts';
import { changeText } from '../words.ts';
import { type FaultType, RANK } from './fault-type.ts';

export const oldView: FaultType<{ readonly type: 'old-view' } & Span> = {
  atWrite({ at, recreation: until }) {
    if (at.action !== 'delete' && at.action !== 'finalize') return undefined;
    // This fault can make the operator repeat a deletion, which does the most damage if the object has been
    // recreated in the meantime.
    return { fault: { type: 'old-view', at, until }, rank: until === undefined ? RANK.lowest : RANK.high };
  },
  atChange: ({ at, isWorkloadStep }) =>
    isWorkloadStep && at.action !== 'create'
      ? { fault: { type: 'old-view', at }, rank: RANK.medium }
      : undefined,
  whyImpossible: ({ hasRead }) =>
    hasRead('cached-list')
      ? undefined
      : 'old-view: the operator never lists with resourceVersion=0, and this fault does not apply to streaming lists',
  inject: (_, injection) => ({
    showsDeletedObjects: true,
    onQuiet() {
      if (injection.revision !== undefined) injection.killOperator('active');
    },
    // FAULT-1: serve stale data only to list requests that allow it. Ignore `limit`, as the API server's
    // watch cache does.
    onCachedList({ query }) {
      if (injection.phase !== 'active') return;
      query.set('resourceVersion', String((injection.revision ?? 0) - 1));
      query.set('resourceVersionMatch', 'Exact');
      query.delete('limit');
    },
    async onEvents(watch) {
      if (injection.phase === 'active' && injection.isBehind(watch)) await injection.released;
      return 'deliver';
    },
  }),
  describe({ at, until }) {
    const when = until === undefined ? 'the workload' : changeText(until);
    return `Restarted after ${when}, with a stale cache from before ${changeText(at)}.`;
  },
};
