/** Shrinks a failed sequence. Each attempt needs a new lab, so the largest cuts are tried first. */
import type { FailedRun } from './run.ts';
import type { AnySequence } from './sequence.ts';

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
  'is',
  'volumes',
]);

export async function shrink<S extends AnySequence>(
  first: FailedRun<S>,
  isValid: (sequence: S) => boolean,
  run: (sequence: S) => Promise<FailedRun<S> | undefined>,
  attemptsMax: number,
): Promise<FailedRun<S>> {
  let best = first;
  const tried = new Set<string>();
  const fails = async (candidate: S) => {
    const key = JSON.stringify(candidate);
    if (tried.size >= attemptsMax || tried.has(key) || !isValid(candidate)) return false;

    tried.add(key);
    const failed = await run(candidate);
    if (failed?.failure.check !== first.failure.check) return false;
    best = failed;
    return true;
  };

  // After a success, the next candidate has the same position, so that earlier ones are not tried again.
  const pass = async (candidatesOf: (sequence: S) => S[]) => {
    for (let at = 0, candidate; (candidate = candidatesOf(best.sequence)[at]);)
      if (!(await fails(candidate))) at++;
  };

  // A light lab makes the other attempts cheaper.
  if (!best.sequence.isLight) await fails({ ...best.sequence, isLight: true });
  for (const size of [4, 2, 1]) await pass((sequence) => withoutSteps(sequence, size));
  await pass(withoutOnePart);
  await pass((sequence) => withoutSteps(sequence, 1));
  return best;
}

function withoutSteps<S extends AnySequence>(sequence: S, size: number): S[] {
  const { steps } = sequence;
  const starts = [...steps.keys()].filter((at) => at % size === 1 % size && at + size < steps.length);
  return starts.map((at) => ({ ...sequence, steps: steps.toSpliced(at, size) }));
}

function withoutOnePart<S extends AnySequence>(sequence: S): S[] {
  const { steps, ...setup }: AnySequence = sequence;
  const ofSetup = smaller(setup).map((each) => ({
    ...each,
    steps: steps.filter((step) => step.do !== 'update' || each.release !== undefined),
  }));
  const ofSteps = steps.flatMap((step, at) =>
    smaller(step).map((each) => ({ ...setup, steps: steps.with(at, each) })),
  );
  return [...ofSetup, ...ofSteps] as unknown as S[];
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
