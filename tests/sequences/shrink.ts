/** Shrinks a failed sequence. Each attempt needs a new lab, so the largest cuts are tried first. */
import { isValid } from './allowed.ts';
import type { FailedRun } from './run.ts';
import type { Sequence } from './sequence.ts';

/** The fields without which a step or a sequence would mean something else, or nothing. */
const ESSENTIAL = new Set([
  'driver',
  'do',
  'node',
  'member',
  'name',
  'text',
  'path',
  'replicas',
  'signal',
  'at',
  'isLight',
]);

export async function shrink(
  first: FailedRun,
  run: (sequence: Sequence) => Promise<FailedRun | undefined>,
  attemptsMax: number,
): Promise<FailedRun> {
  let best = first;
  const tried = new Set<string>();
  const fails = async (candidate: Sequence) => {
    const key = JSON.stringify(candidate);
    if (tried.size >= attemptsMax || tried.has(key) || !isValid(candidate)) return false;

    tried.add(key);
    const failed = await run(candidate);
    if (failed?.failure.check !== first.failure.check) return false;
    best = failed;
    return true;
  };

  // After a success, the next candidate has the same position, so that earlier ones are not tried again.
  const pass = async (candidatesOf: (sequence: Sequence) => Sequence[]) => {
    for (let at = 0, candidate; (candidate = candidatesOf(best.sequence)[at]); )
      if (!(await fails(candidate))) at++;
  };

  // A light lab makes the other attempts cheaper.
  if (!best.sequence.isLight) await fails({ ...best.sequence, isLight: true });
  for (const size of [4, 2, 1]) await pass((sequence) => withoutSteps(sequence, size));
  await pass(withoutOnePart);
  await pass((sequence) => withoutSteps(sequence, 1));
  return best;
}

function withoutSteps(sequence: Sequence, size: number): Sequence[] {
  const { steps } = sequence;
  const starts = [...steps.keys()].filter((at) => at % size === 1 % size && at + size < steps.length);
  return starts.map((at) => ({ ...sequence, steps: steps.toSpliced(at, size) }));
}

function withoutOnePart({ steps, ...setup }: Sequence): Sequence[] {
  const ofSetup = smaller(setup).map((each) => ({
    ...each,
    steps: steps.filter((step) => step.do !== 'update' || each.release !== undefined),
  }));
  const ofSteps = steps.flatMap((step, at) =>
    smaller(step).map((each) => ({ ...setup, steps: steps.with(at, each) })),
  );
  return [...ofSetup, ...ofSteps];
}

/** Returns the copies of a JSON value that lack one field or item, at any depth. */
function smaller<T>(value: T): T[] {
  if (typeof value !== 'object' || value === null) return [];

  const entries = Object.entries(value);
  const build = (each: typeof entries) =>
    (Array.isArray(value) ? each.map(([, item]) => item) : Object.fromEntries(each)) as T;
  return entries.flatMap(([key, part], at) => [
    ...(ESSENTIAL.has(key) && !(key === 'name' && !('do' in value)) ? [] : [build(entries.toSpliced(at, 1))]),
    ...smaller(part).map((each) => build(entries.with(at, [key, each]))),
  ]);
}
