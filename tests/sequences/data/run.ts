/**
 * Runs a sequence in a real lab on a disk of its own, and compares the data with the model after each
 * command.
 */
import { must } from '@kubelab/component-base';
import { succeed } from '../commands.ts';
import { Failure } from '../failure.ts';
import { leftoversOf } from '../leftovers.ts';
import { distinct } from '../model.ts';
import { type FailedRun, failedRun, type RunOptions, until } from '../run.ts';
import { checkoutOf, type Result, Session } from '../session.ts';
import { problemsOf } from './checks.ts';
import { runCommand, runUntilCut, writeUserFiles } from './commands.ts';
import { Disk } from './disk.ts';
import { onFullDisk } from './full-disk.ts';
import { leftByReset, type Model, noLab, outcomes } from './model.ts';
import { cutPower } from './power-cut.ts';
import { type Command, type DataSequence, type Fault, isUserAction, type Step } from './sequence.ts';
import { act } from './user-actions.ts';

export async function runSequence(
  sequence: DataSequence,
  options: RunOptions,
): Promise<FailedRun<DataSequence> | undefined> {
  const { steps, ...setup } = sequence;
  const session = new Session(setup.release ? await checkoutOf(setup.release) : options.checkout);
  await writeUserFiles(session);
  const disk = await Disk.mount(session.lab.home);
  const run = new Run(session, disk, noLab(setup), options);

  try {
    for (const step of steps) await run.take(step);
    return undefined;
  } catch (error) {
    return await failedRun(session, error, { ...setup, steps: steps.slice(0, run.turn) }, options);
  } finally {
    session.checkout = options.checkout;
    await session.remove(() => disk.remove());
  }
}

class Run {
  /** The number of steps that have begun. */
  turn = 0;
  readonly #session: Session;
  readonly #disk: Disk;
  readonly #options: RunOptions;
  #models: Model[];

  constructor(session: Session, disk: Disk, model: Model, options: RunOptions) {
    this.#session = session;
    this.#disk = disk;
    this.#options = options;
    this.#models = [model];
  }

  async take(step: Step): Promise<void> {
    const [session, { fault }] = [this.#session, step];
    const model = must(this.#models[0]);
    this.turn++;

    if (step.do === 'update') session.checkout = this.#options.checkout;
    let result: Result | undefined;
    if (isUserAction(step)) await act(session, model, step);
    else result = await this.#runWithFault(model, step, fault);
    this.#keepOutcomes(step, result);

    if (fault?.is === 'power cut' && fault.at === undefined) {
      await cutPower(session, model.setup.driver, this.#disk, fault);
      if (step.do !== 'down') await succeed(session, ['start']);
    }
    if (step.do === 'reset' && fault === undefined) this.#checkLeftFolders(model, step.name, must(result));
    if (step.do === 'down') await this.#checkNothingIsLeft(model);
    if (fault !== undefined || !(isUserAction(step) || step.do === 'load')) await this.#checkData();
  }

  async #runWithFault(model: Model, command: Command, fault: Fault | undefined): Promise<Result | undefined> {
    const [session, disk, { setup }] = [this.#session, this.#disk, model];
    const run = () => runCommand(session, model, command);

    if (fault === undefined) return run();

    switch (fault.is) {
      case 'power cut': {
        if (fault.at === undefined) return run();
        const cut = () => cutPower(session, setup.driver, disk, fault);
        return runUntilCut(session, model, command, { at: fault.at, cutPower: cut });
      }
      case 'second node down': {
        await succeed(session, ['kill', 'node-2']);
        const result = await run();
        if (command.do !== 'reset') await succeed(session, ['start']);
        return result;
      }
      default:
        return onFullDisk(session, setup, { disk, isByPod: fault.is === 'disk filled by a pod' }, run);
    }
  }

  /** Keeps the outcomes that agree with the command's exit code. */
  #keepOutcomes(step: Step, result: Result | undefined): void {
    const possible = this.#models.flatMap((model) => outcomes(model, step));
    const kept = possible.filter(({ succeeds }) => result === undefined || succeeds === (result.code === 0));
    this.#models = distinct(kept.map(({ model }) => model));
    if (result === undefined) return;

    const { code, output } = result;
    const isGuarded = step.do === 'remove' && !step.deletesData;
    if (kept.length === 0 && code === 0) throw new Failure(`${step.do} loses data`, output);
    if (kept.length === 0 || (isGuarded && code !== 0 && !output.includes('--delete-data')))
      throw new Failure(`${step.do} fails`, `exit code ${code}:\n${output.slice(-1500)}`);
  }

  #checkLeftFolders({ lab }: Model, name: string, { output }: Result): void {
    const left = leftByReset(must(lab), name);
    if (left.length > 0 && !left.some((path) => output.includes(path)))
      throw new Failure('output', `the reset does not say that it left ${left.join(', ')}:\n${output}`);
  }

  async #checkNothingIsLeft({ setup }: Model): Promise<void> {
    await until(async () => [await leftoversOf(this.#session, setup.driver)], this.#options);
  }

  async #checkData(): Promise<void> {
    // Models that differ only in their saves look the same.
    const viewOf = ({ lab, onHost }: Model) => JSON.stringify([lab?.contents, lab?.ownFiles, onHost]);
    const views = [...new Map(this.#models.map((model) => [viewOf(model), model]))];

    const look = () => Promise.all(views.map(([, model]) => problemsOf(this.#session, model, this.#options)));
    const verdicts = await until(look, this.#options);
    const agreeing = views.flatMap(([view], at) => (verdicts[at]?.length === 0 ? view : []));
    this.#models = this.#models.filter((model) => agreeing.includes(viewOf(model)));
  }
}
