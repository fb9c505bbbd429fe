/**
 * Restarts the operator, and delays its initial list of one kind so that this list completes last. Kubernetes
 * does not guarantee any order between lists of different kinds.
 */
import type { Outcome } from '../outcome.ts';
import type { Moment } from '../run.ts';
import { isOn } from '../wire.ts';
import { actionText } from '../words.ts';
import { type FaultType, type Injection, RANK } from './fault-type.ts';

export interface SlowList {
  readonly type: 'slow-list';
  /**
   * The write after which the operator is killed. If `isSettled` is true, the operator is instead killed
   * after the workload has finished, as in the `restart` fault.
   */
  readonly at: Moment;
  readonly isSettled: boolean;
  readonly resource: string;
}

/**
 * The delayed list response is sent once the operator has made no request for this long. It is shorter than
 * the usual interval between leader lease renewals.
 */
const IDLE_MS = 1000;
const DELAY_MS_MAX = 5000;
const POLL_MS = 100;

export const slowList: FaultType<SlowList> = {
  inRun(outcome) {
    const own = outcome.steps.filter(
      ({ write, change }) => write && change.atMs >= outcome.run.workloadMs[0],
    );
    // Plan one operator restart during the workload and one after it. While the response to its list request
    // is delayed, a restarted operator may fail to resume unfinished work, or may redo finished work.
    const halfDone = (own.find(({ moment }) => moment.action === 'create') ?? own[0])?.moment;
    const restarts = [
      { at: outcome.lastStep, isSettled: true },
      { at: halfDone, isSettled: false },
    ];
    return listedResources(outcome).flatMap(({ resource, ...priority }) =>
      restarts.flatMap(({ at, isSettled }) =>
        at === undefined
          ? []
          : [{ fault: { type: 'slow-list', at, isSettled, resource } as const, ...priority }],
      ),
    );
  },
  inject(fault, injection) {
    const kill = () => injection.killOperator('over');
    let delay: Promise<void> | undefined;
    return {
      // During the workload, kill the operator in `onMoment` rather than in `onCommitted`. `onCommitted` is
      // called one round trip later, when another goroutine or thread of the operator may already have
      // finished the work.
      ...(fault.isSettled ? { onQuiet: kill } : { onMoment: kill }),
      async beforeRequest({ verb, resource, query }) {
        // A watch without a starting `resourceVersion` is treated as a list, because it also returns the
        // existing objects.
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
 * Ranks the resources whose list request could be delayed. A resource qualifies if the operator watches it
 * and it has objects.
 *
 * Custom resources that rarely change rank first, because they usually hold configuration. Ties go to the
 * resource that the operator lists last, because operators often wait only for their first few list
 * responses.
 */
function listedResources({ run, steps }: Outcome): { resource: string; rank: number; isLikely: boolean }[] {
  const watched = [...run.reads].flatMap((read) => /^watch (.*)/.exec(read)?.[1] ?? []);
  if (watched.length < 2) return [];
  // Operators also add finalizers to configuration objects, so those updates do not count.
  const finalizerUpdates = new Set(
    steps.filter(({ moment }) => moment.fields === 'metadata.finalizers').map(({ change }) => change),
  );
  const changeCount = (resource: string) =>
    run.changes.filter((change) => change.resource === resource && !finalizerUpdates.has(change)).length;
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
    isLikely: isCustom(resource),
  }));
}
