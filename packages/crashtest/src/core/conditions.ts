/**
 * Finds condition transitions that occur in no baseline run, even if the condition's final status is correct.
 */
import type { KubeObject } from '@kubelab/api';
import type { Ignores } from './fields.ts';
import type { Outcome, Step } from './outcome.ts';
import type { Symptom } from './symptom.ts';

const ABSENT = 'absent';

/** A condition's change to a new status. */
interface Transition {
  readonly status: string;
  readonly step: Step;
}

export function conditionSymptoms(
  outcomes: readonly Outcome[],
  ignores: Ignores,
  trial: Outcome,
  object: string,
): Symptom[] {
  const steps = trial.stepsOf(object);
  const types = new Set(steps.flatMap(({ change }) => [...statusesOf(change.object).keys()]));
  return [...types].flatMap((type): Symptom[] => {
    const field = `status.conditions[${type}].status`;
    if (ignores(steps[0]?.change.object.kind ?? '', field)) return [];
    const usual = outcomes.map((outcome) => historiesOf(outcome.stepsOf(object), type));
    const histories = historiesOf(steps, type);
    const symptom = (history: readonly Transition[], what: string): Symptom[] => {
      const [expected, actual] = [historyText(usual[0]?.[0] ?? []), historyText(history)];
      const message = `The ${type} condition of ${object} ${what}.`;
      return [{ type: 'condition', object, field, expected, actual, message }];
    };

    const usualFlaps = Math.max(...usual.map((each) => each.flatMap((history) => flapsOf(history)).length));
    // Ignore flapping that follows a failed write. It is normal for an operator to report the failure in a
    // condition until the retry succeeds.
    const unexcused = histories.flatMap((history) =>
      flapsOf(history).flatMap((flap) =>
        flap[1]?.step.write?.followsError === false ? [{ history, flap }] : [],
      ),
    );
    const extra = unexcused[usualFlaps];
    if (extra !== undefined) return symptom(extra.history, `flapped: ${historyText(extra.flap)}`);

    const isUsual = usual.flat(2).length > 0 || outcomes.some((outcome) => outcome.count(object) === 0);
    const stuck = histories.find((history) => {
      const last = history.at(-1);
      const uid = last?.step.change.object.metadata.uid;
      const final = trial.objects.get(object)?.find(({ metadata }) => metadata.uid === uid);
      if (last?.status !== 'True' || last.step.write === undefined || final === undefined) return false;
      // Some operators use their conditions as a log, in which a later entry supersedes the report of a
      // failed write.
      return !last.step.write.followsError || [...statusesOf(final).keys()].at(-1) === type;
    });
    return isUsual || stuck === undefined ? [] : symptom(stuck, 'is True, but undisturbed runs never set it');
  });
}

function statusesOf(object: KubeObject): Map<string, string> {
  const conditions = (object as { status?: { conditions?: unknown } | null }).status?.conditions;
  const list = (Array.isArray(conditions) ? conditions : []) as ({
    type?: unknown;
    status?: unknown;
  } | null)[];
  return new Map(
    list.flatMap((one) => (typeof one?.type === 'string' ? [[one.type, String(one.status)]] : [])),
  );
}

/**
 * Returns the transitions of one condition type. An object that was deleted and recreated has a separate
 * history for each uid.
 */
function historiesOf(steps: readonly Step[], type: string): Transition[][] {
  return [...Map.groupBy(steps, ({ change }) => change.object.metadata.uid).values()].map((own) => {
    const all = own.map((step) => ({ status: statusesOf(step.change.object).get(type) ?? ABSENT, step }));
    return all.filter(({ status }, index) => status !== (all[index - 1]?.status ?? ABSENT));
  });
}

/**
 * Finds flapping: a condition changes its status and changes back while the spec stays the same. Transitions
 * after a spec change are ignored, because a fast run may skip them.
 */
function flapsOf(history: readonly Transition[]): Transition[][] {
  const generationOf = ({ step }: Transition) => step.change.object.metadata.generation;
  return history.flatMap((first, index) => {
    const last = history[index + 2];
    const isFlap =
      first.status !== ABSENT && last?.status === first.status && generationOf(last) === generationOf(first);
    return isFlap ? [history.slice(index, index + 3)] : [];
  });
}

function historyText(history: readonly Transition[]): string {
  return history.map(({ status }) => status).join(' → ') || ABSENT;
}
