/** Plans which faults to inject, based on the runs without faults. `order.ts` then puts them in order. */
import { fnv1a32 } from '@kubelab/api';
import type { Baseline } from './checks.ts';
import { type Candidate, type ExternalChange, type OperatorWrite } from './faults/fault-type.ts';
import { type Fault, FAULT_TYPES, faultType } from './faults/index.ts';
import { relevantFields } from './fields.ts';
import { ordered, type PlannedTrial } from './order.ts';
import { isDerived, isStatusOnly, isWorkloadStep, type Outcome, type Step } from './outcome.ts';
import { keyOfMoment, type Read, signatureOf, type Write } from './run.ts';
import { changeText } from './words.ts';

/** One of `count` parts of a plan. `index` starts at 1. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

export interface Plan {
  readonly faults: readonly Fault[];
  /** The number of trials in all shards. */
  readonly size: number;
  /** Maps each fault to the workload step that precedes it. */
  readonly steps: ReadonlyMap<Fault, string>;
  /** Notes that explain why certain fault types cannot be injected into this operator. */
  readonly notes: readonly string[];
}

/**
 * Amounts that are added to a trial's rank (see `RANK`), so that it runs later than other trials of its fault
 * type.
 */
const PENALTY = {
  /**
   * Faults at updates are tried later, because an operator's updates are usually idempotent, unlike its
   * create and delete requests.
   */
  update: 1,
  /**
   * Applies to the operator's last write. No other write follows it, so an interruption there leaves no work
   * half done.
   */
  lastWrite: 2,
  /**
   * Added unless the operator's next write creates another object of the same kind. A fault between two such
   * writes should be tried first, because an operator often checks only whether the first object exists.
   */
  singleObject: 0.5,
  /**
   * For an object that another client creates. Missing a creation is less harmful, because the operator's
   * next list request reveals it. A list does not reveal a missed deletion or an overwritten update.
   */
  externalCreation: 2,
  /** A change that is not a step of the workload, such as the work of a built-in controller. */
  sideEffect: 3,
  /** Like `sideEffect`, for a change that only updates the status of a derived object such as a Pod. */
  derivedStatus: 5,
};

/**
 * Breaks ties between trials that have the same rank and target the same change. `lag` and `old-view` come
 * last, because delaying an event is less harmful than dropping it.
 */
const TIE_ORDER = [
  ...FAULT_TYPES.filter((type) => type !== 'lag' && type !== 'old-view'),
  'lag',
  'old-view',
] as const;

export function planTrials(baseline: Baseline, shard: Shard = { index: 1, count: 1 }): Plan {
  const { outcomes, ignores } = baseline;
  const reads = new Set(outcomes.flatMap(({ run }) => [...run.reads]));
  const atSteps = outcomes.flatMap((outcome) =>
    outcome.steps.flatMap((step, index) => {
      if (step.moment.action === 'update' && relevantFields(step.change, ignores).length === 0) return [];
      const place = { outcome, step, index, reads };
      const write = step.write && operatorWrite(place, step.write);
      const change = write ? undefined : externalChange(place);
      return TIE_ORDER.map(faultType).flatMap(
        (type) => (write ? type.atWrite?.(write) : change && type.atChange?.(change)) ?? [],
      );
    }),
  );
  const inRuns = outcomes.flatMap((outcome) =>
    FAULT_TYPES.flatMap((type) => faultType(type).inRun?.(outcome) ?? []),
  );
  const candidates = [...inRuns, ...atSteps];
  const hasRead = (how: string) => [...reads].some((read) => read.startsWith(`${how} `));
  const notes = new Map<Fault['type'], string>();
  for (const type of FAULT_TYPES) {
    const trialCount = candidates.filter(({ fault }) => fault.type === type).length;
    const note = faultType(type).whyImpossible?.({ outcomes, trialCount, hasRead });
    if (note !== undefined) notes.set(type, note);
  }
  const possible = candidates.filter(({ fault }) => !notes.has(fault.type));
  const stepAt = new Map(outcomes.flatMap(workloadSteps));
  const stepOf = (fault: Fault) =>
    fault.type === 'restart' || (fault.type === 'slow-list' && fault.isSettled)
      ? END
      : (stepAt.get(keyOfMoment(fault.at)) ?? STARTUP);
  const all = merged(possible, baseline, stepOf);
  const own = all.filter(({ fault }) => shardOf(fault, shard.count) === shard.index);
  const steps = new Map(own.map(({ fault, step }) => [fault, step]));
  return { faults: ordered(own), size: all.length, steps, notes: [...notes.values()] };
}

/**
 * Returns the key that identifies a trial across runs. The key omits `change` if the fault type plans its
 * trials from a whole run (`inRun`), because different runs may end with different steps.
 */
function identityOf(fault: Fault, change: string): string {
  const type = faultType(fault.type);
  return `${fault.type} ${type.inRun === undefined ? change : (type.variantOf?.(fault) ?? '')}`;
}

/**
 * Merges the candidates that would inject the same fault. A trial is deferred if its change occurs during the
 * operator's start or in only a few of the baseline runs, or if an earlier trial has the same fault for a
 * similar object.
 */
function merged(
  candidates: readonly Candidate<Fault>[],
  { outcomes, generalize }: Baseline,
  stepOf: (fault: Fault) => string,
): PlannedTrial[] {
  // A fault at a pending write finds its target by counting, so it does not matter which fields the write
  // changed.
  const targetOf = (fault: Fault) =>
    'earlierWrites' in fault
      ? `${fault.at.object} ${fault.subresource} ${fault.earlierWrites}`
      : keyOfMoment(fault.at);
  const groups = Map.groupBy(candidates, ({ fault }) => identityOf(fault, targetOf(fault)));
  const shapes = new Set<string>();
  return [...groups.values()].flatMap((same) =>
    same.slice(0, 1).map((candidate) => {
      const { fault, isLikely } = candidate;
      const [step, shape] = [
        stepOf(fault),
        `${isLikely} ${identityOf(fault, generalize(signatureOf(fault.at)))}`,
      ];
      const isDeferred = step === STARTUP || 2 * same.length < outcomes.length || shapes.has(shape);
      if (!isDeferred) shapes.add(shape);
      return { ...candidate, step, isDeferred };
    }),
  );
}

/**
 * SHARD-1: returns the shard that a trial belongs to. Each CI job builds its own plan, so the result must not
 * depend on the other trials. It must also not depend on details that vary between jobs, such as hashes in an
 * object's name, or how the object's updates are batched and counted.
 */
function shardOf(fault: Fault, count: number): number {
  const { action, object } = fault.at;
  const key = identityOf(fault, `${action} ${object.replace(/\b(?=[a-z]*\d)\w{4,}|\b[a-f]{5,}\b/g, '')}`);
  // Drop the lowest 8 bits, because they are the weakest bits of an FNV-1a hash.
  return ((fnv1a32(Buffer.from(key)) >>> 8) % count) + 1;
}

const STARTUP = "the operator's start";
const END = 'the end of the workload';

/** Maps each change to the last step of the workload that came before it. */
function workloadSteps({ steps, run }: Outcome): [string, string][] {
  let last = steps.some(isWorkloadStep) ? STARTUP : 'the start of the workload';
  return steps.map((step) => {
    if (isWorkloadStep(step) && step.change.atMs >= run.workloadMs[0]) last = changeText(step.moment);
    return [keyOfMoment(step.moment), last];
  });
}

/**
 * Identifies one step of a baseline run (a run without faults). `reads` lists what the operator read in any
 * of the baseline runs.
 */
interface Place {
  readonly outcome: Outcome;
  readonly step: Step;
  readonly index: number;
  readonly reads: ReadonlySet<Read>;
}

function operatorWrite({ outcome, step, index, reads }: Place, write: Write): OperatorWrite {
  const at = step.moment;
  const own = outcome.stepsOf(at.object);
  const next = outcome.steps
    .slice(index + 1)
    .find((later) => later.write !== undefined || isWorkloadStep(later));
  const hasSibling = next?.moment.action === 'create' && next.moment.resource === at.resource;
  return {
    at,
    write,
    earlierWrites: own.slice(0, own.indexOf(step)).filter((each) => each.write !== undefined).length,
    laterSteps: outcome.steps.slice(index + 1),
    recreation: own.slice(own.indexOf(step)).find(({ moment }) => moment.action === 'create')?.moment,
    isDuplicable: at.action === 'create' && at.object.includes('*'),
    isWatched: reads.has(`watch ${at.resource}`),
    isLast: next?.write === undefined,
    penalty:
      (at.action === 'update' ? PENALTY.update : 0) +
      (next?.write === undefined ? PENALTY.lastWrite : 0) +
      (hasSibling ? 0 : PENALTY.singleObject),
  };
}

/**
 * Describes another client's change for the planner. Returns undefined if the change does not affect the
 * operator.
 */
function externalChange({ outcome, step, index, reads }: Place): ExternalChange | undefined {
  const { moment: at, change } = step;
  const isWatched = reads.has(`watch ${at.resource}`);
  const isRead = isWatched || reads.has(`list ${at.resource}`) || reads.has(`cached-list ${at.resource}`);
  if (!isRead || change.atMs < outcome.run.workloadMs[0]) return undefined;
  const own = outcome.stepsOf(at.object);
  const isStep = isWorkloadStep(step);
  // A change by a built-in controller only matters if the operator reacts to it.
  if (!isStep && outcome.steps[index + 1]?.write === undefined) return undefined;
  const until = own
    .slice(own.indexOf(step) + 1)
    .find(
      ({ write, moment }) =>
        write === undefined && moment.action !== 'finalize' && (!isStep || !isStatusOnly(moment)),
    )?.moment;
  const sideEffect =
    isDerived(change.object) && isStatusOnly(at) ? PENALTY.derivedStatus : PENALTY.sideEffect;
  const penalty = (isStep ? 0 : sideEffect) + (at.action === 'create' ? PENALTY.externalCreation : 0);
  return { at, until, isWorkloadStep: isStep, isWatched, penalty };
}
