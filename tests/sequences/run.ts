/** Runs a sequence in a real lab, and compares the lab with the model after each step. */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, must } from '@kubelab/component-base';
import { checkOutput, type History, type Problem, problemsOf } from './checks.ts';
import { runCommand, succeed } from './commands.ts';
import { Failure } from './failure.ts';
import { leftoversOf } from './leftovers.ts';
import { membersOf } from './members.ts';
import { distinct, type Model, noLab, outcomes } from './model.ts';
import { observe, permissionsOf } from './observe.ts';
import type { Sequence, Step } from './sequence.ts';
import { checkoutOf, Session } from './session.ts';
import { act, isUserAction, PATIENCE_MS } from './user-actions.ts';

/** How often a problem that cannot heal is observed before it counts. One observation is not atomic. */
const CONFIRMATIONS = 5;

export interface RunOptions {
  /** The checkout whose `kubelab` is tested. */
  readonly checkout: string;
  /** The checks whose problems do not count, to look past a known bug. */
  readonly ignored?: readonly string[];
  /** If a run fails, its lab's logs are copied to this folder. */
  readonly logs?: string;
}

export interface FailedRun<S> {
  readonly failure: Failure;
  /** The sequence up to the step that failed. */
  readonly sequence: S;
  readonly transcript: readonly string[];
}

export async function runSequence(
  sequence: Sequence,
  options: RunOptions,
): Promise<FailedRun<Sequence> | undefined> {
  const { steps, ...setup } = sequence;
  const permissions = await permissionsOfNewLab(options.checkout);
  const session = new Session(setup.release ? await checkoutOf(setup.release) : options.checkout);
  const run = new Run(session, noLab(setup), permissions, options);

  try {
    for (const step of steps) await run.take(step);
    return undefined;
  } catch (error) {
    return await failedRun(session, error, { ...setup, steps: steps.slice(0, run.turn) }, options);
  } finally {
    session.checkout = options.checkout;
    await session.remove();
  }
}

export async function failedRun<S>(
  session: Session,
  error: unknown,
  sequence: S,
  { logs }: RunOptions,
): Promise<FailedRun<S>> {
  // The lab may not have a folder yet.
  if (logs) await cp(join(session.lab.folder, 'logs'), logs, { recursive: true }).catch(() => undefined);

  const failure = error instanceof Failure ? error : new Failure('error', errorMessage(error));
  return { failure, sequence, transcript: session.transcript };
}

class Run {
  /** The number of steps that have begun. */
  turn = 0;
  readonly #session: Session;
  readonly #options: RunOptions;
  #models: Model[];
  #history: History;

  constructor(session: Session, model: Model, permissions: ReadonlySet<string>, options: RunOptions) {
    this.#session = session;
    this.#options = options;
    this.#models = [model];
    this.#history = { uids: session.uids, members: new Map(), permissions };
  }

  async take({ interruption, ...step }: Step): Promise<void> {
    const [session, before] = [this.#session, this.#models];
    const lab = must(before[0]);
    this.turn++;

    let output: string | undefined = '';
    if (step.do === 'update') session.checkout = this.#options.checkout;
    if (isUserAction(step)) await act(session, lab, step);
    else output = await runCommand(session, lab, step, interruption);

    // A command can finish before the moment at which it was to be interrupted.
    const taken = output === undefined && interruption ? { ...step, interruption } : step;
    this.#models = distinct(before.flatMap((model) => outcomes(model, taken)));
    const after = must(this.#models.at(-1));

    if (after.unfinished !== undefined) return this.#checkNothingIsHeld(lab, step);
    if (after.phase === 'absent') return this.#checkNothingIsLeft(lab);
    await this.#checkLab(after);

    const isCertain = before.length === 1 && lab.unfinished === undefined;
    if (step.do === 'up' && output !== undefined && isCertain)
      await this.#until(() => [[...checkOutput(lab, after, output)]]);
  }

  async #checkLab(lab: Model): Promise<void> {
    let { members } = this.#history;
    const verdicts = await this.#until(async () => {
      const seen = await observe(this.#session, lab, this.turn);
      members = seen.members;
      return this.#models.map((model) => [...problemsOf(model, seen, this.#history)]);
    });

    this.#models = this.#models.filter((_, at) => verdicts[at]?.length === 0);
    this.#history = { ...this.#history, members };
  }

  /** These commands may stop the controller manager for a while, but must not leave it down. */
  async #checkNothingIsHeld({ setup, phase, faults, unfinished }: Model, step: Step): Promise<void> {
    const name = 'controller-manager-1';
    const mustRun =
      phase === 'running' && !unfinished && !(name in faults) && this.#history.members.has(name);
    if (!mustRun || !['up', 'reset', 'minikube addons'].includes(step.do)) return;

    await this.#until(async () => {
      const state = (await membersOf(this.#session, setup)).get(name)?.state ?? 'down';
      return [state === 'running' ? [] : [{ check: 'held', detail: `${name} is ${state}`, mayHeal: true }]];
    });
  }

  async #checkNothingIsLeft({ setup }: Model): Promise<void> {
    await this.#until(async () => [await leftoversOf(this.#session, setup.driver)]);
    this.#history = { ...this.#history, members: new Map() };
  }

  #until(look: () => Promise<Problem[][]> | Problem[][]): Promise<Problem[][]> {
    return until(look, this.#options);
  }
}

/** Repeats `look`, which returns the problems of each model, until one model has none. */
export async function until(
  look: () => Promise<Problem[][]> | Problem[][],
  { ignored }: RunOptions,
): Promise<Problem[][]> {
  const counts = ({ check }: Problem) => !ignored?.includes(check);
  const unreadable = (error: unknown) => [
    [{ check: 'unreadable', detail: errorMessage(error), mayHeal: true }],
  ];
  const startMs = performance.now();

  for (let confirmations = 0; ;) {
    const found: Problem[][] = await Promise.resolve().then(look).catch(unreadable);
    const verdicts = found.map((problems) => problems.filter(counts));
    if (verdicts.some((problems) => problems.length === 0)) return verdicts;

    const waitedMs = performance.now() - startMs;
    const lasting = verdicts.map((problems) => problems.filter(({ mayHeal }) => !mayHeal));
    const isHopeless = lasting.every((problems) => problems.length > 0);
    confirmations = isHopeless ? confirmations + 1 : 0;
    if (confirmations === CONFIRMATIONS || waitedMs > PATIENCE_MS) {
      const closest = must((isHopeless ? lasting : verdicts).toSorted((a, b) => a.length - b.length)[0]);
      throw new Failure(must(closest[0]).check, closest.map(({ detail }) => detail).join('\n'));
    }
    await delay(isHopeless ? 400 : Math.min(2000, 100 + waitedMs / 3));
  }
}

const permissions = new Map<string, Promise<Set<string>>>();

function permissionsOfNewLab(checkout: string): Promise<Set<string>> {
  const read = async () => {
    const session = new Session(checkout);
    try {
      await succeed(session, ['up', '--light']);
      return await permissionsOf(session);
    } finally {
      await session.remove();
    }
  };
  if (!permissions.has(checkout)) permissions.set(checkout, read());
  return must(permissions.get(checkout));
}
