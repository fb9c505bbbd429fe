/**
 * Finds actions that a trial repeated more often than the baseline runs, even if its final state is right.
 */
import type { Ignores } from './fields.ts';
import type { Outcome } from './outcome.ts';
import type { Symptom } from './symptom.ts';
import { counted, timesText } from './words.ts';

/**
 * How many more Events than twice the usual number are still normal. A restarted operator often reports an
 * object's state again.
 */
const EVENT_MARGIN = 2;

/**
 * Compares how often an object was evicted, created and deleted. The margin is the amount by which the
 * baseline runs differ.
 */
export function churn(outcomes: readonly Outcome[], trial: Outcome, object: string): Symptom | undefined {
  const countsOf = (action: Parameters<Outcome['times']>[1]) => {
    const usual = outcomes.map((each) => each.times(object, action));
    const expected = Math.max(...usual);
    return {
      action,
      actual: trial.times(object, action),
      expected,
      limit: 2 * expected - Math.min(...usual),
    };
  };
  const [evicted, created, deleted] = [countsOf('evict'), countsOf('create'), countsOf('delete')];
  const excess = [evicted, created, deleted].find(({ actual, limit }) => actual > limit);
  // Ignore an object that only this trial created, if it was created once and then deleted. The baseline runs
  // may never create such a short-lived object if the workload is faster than the operator.
  const isShortLived =
    created.actual === 1 && deleted.actual === 1 && created.expected === 0 && trial.count(object) === 0;
  if (excess === undefined || isShortLived) return undefined;
  const { actual, expected } = excess;
  const done = { evict: 'evicted', create: 'created', delete: 'deleted' }[excess.action];
  const message = object.includes('*')
    ? `${object}: ${counted(actual, 'object')} ${actual === 1 ? 'was' : 'were'} ${done} instead of ${expected}.`
    : `${object} was ${done} ${timesText(actual)}, but ${timesText(expected)} in undisturbed runs.`;
  return { type: 'recreated', object, expected: String(expected), actual: String(actual), message };
}

/**
 * Compares the number of Events for each object and reason. Only reasons that also occur in a baseline run
 * are compared, because other Events usually report the fault itself.
 */
export function repeatedEvents(
  outcomes: readonly Outcome[],
  ignores: Ignores,
  trial: Outcome,
  object: string,
): Symptom[] {
  if (ignores('Event', '')) return [];
  return [...trial.eventCounts(object)].flatMap(([reason, actual]) => {
    const expected = Math.max(...outcomes.map((each) => each.eventCounts(object).get(reason) ?? 0));
    // Each failed write excuses one Event, because operators often record an Event before the write, and
    // again for each retry.
    if (expected === 0 || actual - trial.failedWriteCount(object) <= 2 * expected + EVENT_MARGIN) return [];
    const message = `${object} got ${actual} ${reason} Events instead of ${expected}.`;
    return [
      {
        type: 'repeated',
        object,
        field: reason,
        expected: String(expected),
        actual: String(actual),
        message,
      },
    ];
  });
}
