/**
 * Detects an operator that fails even without injected faults. Trials prove little for such an operator,
 * because it never runs the code beyond the point where it fails.
 */
import { withoutColours } from '@kubelab/inspect/plain-text';
import type { Baseline } from './checks.ts';
import { requestText } from './evidence.ts';
import type { Outcome } from './outcome.ts';

const RETRIES_MIN = 4;
const ERROR_STATE =
  /^status\.((phase|state|status) "\w*(error|fail)\w*"|conditions\[\w*(error|degraded|stalled)\w*\]\.status "True")$/i;
/** Matches error-level log lines from zap, logrus, slog, klog and Python. */
const ERROR_LINE = /"level":"error"|level=error|\bERROR\b|^E\d{4} /;
const LINE_CHARACTERS_MAX = 400;

/**
 * Returns the error lines in an operator's log, grouped by their text after removing timestamps, ids and
 * other numbers.
 */
function loggedErrors(log: string): Map<string, string[]> {
  const lines = withoutColours(log)
    .split('\n')
    .filter((line) => ERROR_LINE.test(line));
  return Map.groupBy(lines, (line) => line.replace(/[\w-]*\d[\w-]*/g, ''));
}

/**
 * Returns the signs of failure that appear in every baseline run. `logs` contains the operator's log for each
 * run.
 */
export function signsOfFailure({ outcomes }: Baseline, logs: readonly string[]): string[] {
  const [first = [], ...others] = outcomes.map((outcome, index) => [
    ...errorStates(outcome),
    ...failingWrites(outcome),
    ...[...loggedErrors(logs[index] ?? '')].flatMap(([key, lines]) =>
      // Ignore conflict errors, which are normal for an operator that reads from a cache.
      lines.length < RETRIES_MIN || key.includes('the object has been modified')
        ? []
        : [
            {
              key,
              text: `It logged this error ${lines.length} times: ${lines[0]?.slice(0, LINE_CHARACTERS_MAX)}`,
            },
          ],
    ),
  ]);
  return first
    .filter(({ key }) => others.every((signs) => signs.some((sign) => sign.key === key)))
    .map(({ text }) => text);
}

function errorStates(outcome: Outcome): { key: string; text: string }[] {
  const written = new Set(outcome.steps.flatMap(({ write, moment }) => (write ? [moment.object] : [])));
  return [...written].flatMap((id) =>
    [...outcome.fields(id)]
      .map(([field, value]) => `${field} ${value}`)
      .filter((state) => ERROR_STATE.test(state))
      .map((state) => ({ key: `${id} ${state}`, text: `${id} ends with ${state}.` })),
  );
}

/**
 * Returns the writes that fail repeatedly. A 409 is ignored, and so is a 404 for a DELETE. Many operators get
 * these harmless errors, because they create or delete an object on every reconcile without checking the
 * response.
 */
function failingWrites(outcome: Outcome): { key: string; text: string }[] {
  const writes = (outcome.run.requests ?? []).filter(({ code }) => code !== undefined);
  const targets = Map.groupBy(writes, ({ verb, resource, namespace, name, subresource }) =>
    [verb, resource, namespace, name, subresource].join(),
  );
  return [...targets.values()].flatMap((tries) => {
    const last = tries.at(-1);
    const isHarmless = last?.code === 409 || (last?.code === 404 && last.verb === 'DELETE');
    if (
      last === undefined ||
      tries.length < 2 ||
      isHarmless ||
      tries.slice(-2).some(({ code = 0 }) => code < 400)
    )
      return [];
    const key = requestText(outcome, last);
    return [{ key, text: `A request keeps failing: ${key} ${last.error ?? ''}`.trim() }];
  });
}
