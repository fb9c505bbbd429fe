/** Derives the trials from the undisturbed runs, with the most promising first. */
import type { Baseline } from './checks.ts';
import { relevantFields } from './fields.ts';
import { isDerived, isStatusOnly, isWorkloadStep, type Outcome, type Step } from './outcome.ts';
import { type Fault, keyOfMoment, type Read, type Run, signatureOf } from './run.ts';

export interface Plan {
  readonly faults: readonly Fault[];
  /** Why whole types of faults cannot be injected into this operator. */
  readonly notes: readonly string[];
}

interface Candidate {
  readonly fault: Fault;
  /** Lower ranks are tried first. */
  readonly rank: number;
}

/** Added for each earlier trial that does the same to a similar object, and for changes that some runs do not have. */
const SIMILAR_PENALTY = 2;
const UNSTABLE_PENALTY = 6;

export function planTrials(baseline: Baseline): Plan {
  const { outcomes, ignores, generalize } = baseline;
  const reads = new Set(outcomes.flatMap(({ run }) => [...run.reads]));
  const hasRead = (how: string) => [...reads].some((read) => read.startsWith(`${how} `));
  const mayBeDown = !outcomes.some(({ run }) => hasBlockingWebhook(run));
  const mayBeStale = hasRead('cached-list');
  const found = outcomes.flatMap((outcome) =>
    outcome.steps.flatMap((step, index) => {
      if (step.moment.action === 'update' && relevantFields(step.change, ignores).length === 0) return [];
      return step.write === undefined
        ? aroundChange(outcome, step, index, reads)
        : aroundWrite(outcome, step, index, reads);
    }),
  );
  const possible = found.filter(
    ({ fault: { type } }) => (type !== 'downtime' || mayBeDown) && (type !== 'old-view' || mayBeStale),
  );
  const similar = new Map<string, number>();
  const ranked = [
    ...Map.groupBy(possible, ({ fault }) => `${fault.type} ${keyOfMoment(fault.at)}`).values(),
  ].flatMap((same) =>
    same.slice(0, 1).map(({ fault, rank }) => {
      const shape = `${fault.type} ${generalize(signatureOf(fault.at))}`;
      const earlier = similar.get(shape) ?? 0;
      similar.set(shape, earlier + 1);
      const penalty = earlier * SIMILAR_PENALTY + (same.length < outcomes.length ? UNSTABLE_PENALTY : 0);
      return { fault, rank: rank + penalty };
    }),
  );
  const notes = [
    !possible.some(({ fault }) => fault.type === 'conflict') &&
      'conflict: no write of the operator has a resourceVersion as its precondition',
    !hasRead('watch') && 'lag and relist: the operator has no HTTP watches',
    !mayBeDown && 'downtime: a webhook would reject the workload while the operator is down',
    !mayBeStale &&
      'old-view: the operator never lists with resourceVersion=0, so Kubernetes would not serve it a stale list',
  ];
  return {
    faults: ranked.toSorted((a, b) => a.rank - b.rank).map(({ fault }) => fault),
    notes: notes.filter((note) => note !== false),
  };
}

/** Webhooks fail closed unless they say otherwise. */
export function hasBlockingWebhook({ final }: Pick<Run, 'final'>): boolean {
  return final.some((object) => {
    const { webhooks = [], spec } = object as {
      webhooks?: { failurePolicy?: string }[];
      spec?: { conversion?: { strategy?: string } };
    };
    if (object.kind === 'CustomResourceDefinition') return spec?.conversion?.strategy === 'Webhook';
    return (
      object.kind?.endsWith('WebhookConfiguration') === true &&
      webhooks.some(({ failurePolicy }) => failurePolicy !== 'Ignore')
    );
  });
}

function aroundWrite(outcome: Outcome, step: Step, index: number, reads: ReadonlySet<Read>): Candidate[] {
  const { moment: at, write } = step;
  const own = outcome.stepsOf(at.object);
  const next = outcome.steps
    .slice(index + 1)
    .find((later) => later.write !== undefined || isWorkloadStep(later));
  // Bugs hide between two writes that belong together, and around creations and deletions.
  const base = (at.action === 'update' ? 1 : 0) + (next?.write === undefined ? 2 : 0);
  const isDuplicable = at.action === 'create' && at.object.includes('*');
  const candidates: Candidate[] = [
    { fault: { type: 'crash', at }, rank: base },
    { fault: { type: 'lost-response', at }, rank: isDuplicable ? 1 : base + 3 },
  ];
  if (write?.isGuarded === true) {
    const earlierWrites = own.slice(0, own.indexOf(step)).filter((each) => each.write !== undefined).length;
    const { subresource } = write;
    candidates.push({ fault: { type: 'conflict', at, subresource, earlierWrites }, rank: 3 });
  }
  if (reads.has(`watch ${at.resource}`))
    candidates.push({ fault: { type: 'lag', at }, rank: isDuplicable ? 0 : at.action === 'create' ? 2 : 3 });
  if (at.action === 'delete' || at.action === 'finalize') {
    const until = own.slice(own.indexOf(step)).find(({ moment }) => moment.action === 'create')?.moment;
    candidates.push({ fault: { type: 'old-view', at, until }, rank: until === undefined ? 5 : 1 });
  }
  return candidates;
}

function aroundChange(outcome: Outcome, step: Step, index: number, reads: ReadonlySet<Read>): Candidate[] {
  const { moment: at, change } = step;
  const isWatched = reads.has(`watch ${at.resource}`);
  const isRead = isWatched || reads.has(`list ${at.resource}`) || reads.has(`cached-list ${at.resource}`);
  if (!isRead || change.atMs < outcome.run.workloadMs[0]) return [];
  const own = outcome.stepsOf(at.object);
  const isStep = isWorkloadStep(step);
  // A change by a built-in controller only matters if the operator reacts to it.
  if (!isStep && outcome.steps[index + 1]?.write === undefined) return [];
  const until = own
    .slice(own.indexOf(step) + 1)
    .find(
      ({ write, moment }) =>
        write === undefined && moment.action !== 'finalize' && (!isStep || !isStatusOnly(moment)),
    )?.moment;
  const base =
    (isStep ? 0 : isDerived(change.object) && isStatusOnly(at) ? 5 : 3) + (at.action === 'create' ? 2 : 0);
  const candidates: Candidate[] = [{ fault: { type: 'downtime', at, until }, rank: base + 1 }];
  if (isWatched)
    candidates.push(
      { fault: { type: 'relist', at, until }, rank: base + 2 },
      { fault: { type: 'lag', at }, rank: base + 4 },
    );
  if (isStep && at.action !== 'create') candidates.push({ fault: { type: 'old-view', at }, rank: 3 });
  return candidates;
}
