/**
 * Restarts the operator, and delays its initial list of one kind so that this list completes last. Kubernetes does not guarantee any order
 * between lists of different kinds.
 */
import type { Outcome } from '../outcome.ts';
import type { Moment } from '../run.ts';
import { isOn } from '../wire.ts';
import { actionText } from '../words.ts';
import { type FaultType, type Injection, RANK } from './fault-type.ts';

export interface SlowList {
  readonly type: 'slow-list';
  /** The write after which the operator is killed. With `isSettled`, it is killed after the workload instead, as in `restart`. */
  readonly at: Moment;
  readonly isSettled: boolean;
  readonly resource: string;
}

/**
 * The list response is sent once the operator has made no request for `IDLE_MS`, which is shorter than the usual leader lease renewal
 * period.
 */
const IDLE_MS = 1000;
const DELAY_MS_MAX = 5000;
const POLL_MS = 100;

export const slowList: FaultType<SlowList> = {
  inRun(outcome) {
    const own = outcome.steps.filter(
      ({ write, change }) => write && change.atMs >= outcome.run.workloadMs[0],
    );
    // Plan one restart during the workload and one after it. While the list is delayed, the operator may fail to resume its work, or may
    // redo finished work.
    const halfDone = (own.find(({ moment }) => moment.action === 'create') ?? own[0])?.moment;
    const restarts = [
      { at: outcome.lastStep, isSettled: true },
      { at: halfDone, isSettled: false },
    ];
    return listedResources(outcome).flatMap(({ resource, rank }) =>
      restarts.flatMap(({ at, isSettled }) =>
        at === undefined ? [] : [{ fault: { type: 'slow-list', at, isSettled, resource } as const, rank }],
      ),
    );
  },
  inject(fault, injection) {
    const kill = () => {
      injection.begin('over');
      injection.killOperator();
    };
    let delay: Promise<void> | undefined;
    return {
      // To kill the operator during the workload, use `onMoment`. `onCommitted` is called a round trip later, and by then another goroutine
      // or thread of the operator may have finished the work.
      ...(fault.isSettled ? { onQuiet: kill } : { onMoment: kill }),
      async beforeRequest({ verb, resource, query }) {
        // A watch without a starting `resourceVersion` is treated as a list, because it also returns the existing objects.
        const isList =
          verb === 'list' ||
          (verb === 'watch' && (isOn(query, 'sendInitialEvents') || !isOn(query, 'resourceVersion')));
        if (isList && resource === fault.resource && injection.phase === 'over')
          await (delay ??= untilIdle(injection));
      },
    };
  },
  describe: ({ at, isSettled, resource }) =>
    `Restarted after ${isSettled ? 'the workload' : actionText(at)}, with a slow list of ${resource.split('.')[0]}.`,
  variantOf: ({ resource, isSettled }) => `${resource} ${isSettled}`,
  isValid: ({ resource, isSettled }) => typeof resource === 'string' && typeof isSettled === 'boolean',
};

async function untilIdle(injection: Injection): Promise<void> {
  for (let ms = 0; ms < IDLE_MS || (ms < DELAY_MS_MAX && injection.idleMs < IDLE_MS); ms += POLL_MS)
    await injection.delayEvent(POLL_MS);
}

/**
 * Ranks the resources whose list could be delayed: those that the operator watches and that have objects. Custom resources that rarely
 * change come first, because they usually hold configuration. In a tie, the resource that the operator lists last comes first, because an
 * operator often waits only for its first lists.
 */
function listedResources({ run }: Outcome): { resource: string; rank: number }[] {
  const watched = [...run.reads].flatMap((read) => /^watch (.*)/.exec(read)?.[1] ?? []);
  if (watched.length < 2) return [];
  const changeCount = (resource: string) =>
    run.changes.filter((change) => change.resource === resource).length;
  const isCustom = (resource: string) =>
    run.final.some(({ kind, metadata }) => kind === 'CustomResourceDefinition' && metadata.name === resource);
  const used = watched
    .filter(
      (resource) =>
        changeCount(resource) > 0 || run.final.some(({ kind }) => kind === run.kinds.get(resource)),
    )
    .reverse()
    .sort((a, b) => changeCount(a) - changeCount(b));
  const custom = used.filter(isCustom);
  return used.map((resource) => ({
    resource,
    rank: isCustom(resource) ? Math.min(RANK.best + custom.indexOf(resource), RANK.low) : RANK.lowest,
  }));
}
