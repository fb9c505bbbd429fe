/** One run of the workload, with or without a fault. */
import { realClock } from '@kubelab/component-base';
import { sinceFault, workloadRace } from './core/blame.ts';
import { compareUnfinished } from './core/checks.ts';
import { relevantFields } from './core/fields.ts';
import { canHeal, keyOfSymptom } from './core/findings.ts';
import { violations } from './core/invariants.ts';
import { Names, NO_NAMING } from './core/names.ts';
import { type Run, type TimeSplit, writeCount } from './core/run.ts';
import type { Symptom } from './core/symptom.ts';
import { durationText } from './core/words.ts';
import type { Startup } from './operator.ts';
import { Program } from './program.ts';
import { Supervision, type SupervisionOptions } from './supervision.ts';

export interface TrialOptions extends SupervisionOptions {
  /**
   * The keys of the symptoms to ignore. These symptoms also appeared in a run without faults that waited just
   * as long.
   */
  readonly lateKeys: ReadonlySet<string> | undefined;
  /**
   * The minimum number of writes that the operator is expected to make after the workload starts, in a
   * baseline (fault-free) run. Until the operator has made that many, the run waits for `patienceMs` instead
   * of `quietMs`.
   */
  readonly writesMin?: number;
  /** How long a cluster without symptoms must stay unchanged to count as settled. */
  readonly quietMs: number;
  /**
   * Returns how long the cluster must stay unchanged to count as settled. It is used instead of `quietMs` if
   * the cluster has symptoms or the workload is still waiting.
   */
  patienceMs(seen: {
    readonly hasSeenError: boolean;
    readonly userAgents: ReadonlySet<string>;
    readonly isWorkloadRunning: boolean;
  }): number;
  /** The timeout for each of three phases: operator startup, the workload and the check. */
  readonly timeoutMs: number;
  /** How long the cluster may keep changing after the workload has finished. */
  readonly settleMsMax: number;
  /** If set, the run ends this long after the workload, whether or not the cluster has settled. */
  readonly observeMs?: number;
  /**
   * Called on each poll while the trial waits for one of the user's commands. `silenceMs` is the time since
   * the cluster last changed.
   */
  readonly onSilence?: (awaited: string, silenceMs: number) => void;
}

export interface Trial {
  readonly run: Run;
  readonly symptoms: readonly Symptom[];
  readonly wasInjected: boolean;
  /** True if the workload failed before the operator had a chance to recover, or if it had a `race`. */
  readonly isInconclusive: boolean;
  /** Describes a race in the workload that explains the symptoms. */
  readonly race: string | undefined;
  readonly split: TimeSplit;
  /** How long the cluster had been idle when the trial ended. */
  readonly waitedMs: number;
  /**
   * The longest idle period that was followed by another change. The workload's usual pauses are not counted.
   */
  readonly longestSilenceMs: number;
  readonly startup: Startup;
  readonly operatorLog: string;
  readonly workloadLog: string;
  /** The recording of the run, if it had to be made early because another run followed. */
  readonly recording?: string | undefined;
}

export async function runTrial(options: TrialOptions): Promise<Trial> {
  await options.observer.begin();
  await using supervision = new Supervision(options);
  const steps = new TrialSteps(options, supervision);
  await supervision.startProxy();
  if (!(await steps.startOperator())) return steps.result(steps.snapshot(), []);

  if (!(await steps.runWorkload())) {
    const run = steps.snapshot();
    return steps.result(run, options.baseline === undefined ? [] : compareUnfinished(options.baseline, run));
  }

  if (options.observeMs === undefined) await steps.settle();
  else await supervision.waitUntil(() => false, options.observeMs);
  steps.wasSettled = supervision.injector.onQuiet();
  if (steps.wasSettled) await steps.settle();
  const [run, symptoms] = [steps.snapshot(), steps.differences()];
  await steps.runCheck();
  return steps.result(run, symptoms);
}

class TrialSteps {
  /** Whether the cluster had settled after the workload when the fault began. */
  wasSettled = false;
  readonly #options: TrialOptions;
  readonly #supervision: Supervision;
  readonly #initial: Run['initial'];
  #startup: Startup;
  #checkLog = '';
  #compared = { changeCount: -1, symptoms: [] as Symptom[] };

  constructor(options: TrialOptions, supervision: Supervision) {
    this.#options = options;
    this.#supervision = supervision;
    this.#initial = options.observer.objects();
    this.#startup = supervision.operator.startup;
  }

  /** Starts the operator, and returns whether it became ready. */
  async startOperator(): Promise<boolean> {
    const { timeoutMs } = this.#options;
    const { operator } = this.#supervision;
    const notReady = () => operator.whyNotReady && `The operator is not ready: ${operator.whyNotReady}`;
    if (
      !(await this.#waitUntil(
        () => operator.isReady,
        () => notReady() ?? 'The operator has sent no request',
      ))
    )
      this.#supervision.fail(
        'never-settles',
        notReady()?.concat('.') ??
          `The operator sent no request within ${durationText(timeoutMs)}. Does it use $KUBECONFIG?`,
      );
    if (!operator.isReady) return false;
    this.#startup = operator.startup;
    return true;
  }

  /**
   * Runs the workload command, and returns whether it succeeded. If the command is still running after the
   * cluster has settled, it counts as failed.
   */
  async runWorkload(): Promise<boolean> {
    const supervision = this.#supervision;
    const workload = supervision.startWorkload();
    const isStuck = () => supervision.isQuietFor(supervision.usualPauseMs + this.#patienceMs());
    await this.#waitUntil(() => workload.end !== undefined || isStuck(), 'The workload is still running');
    if (workload.end?.isSuccess === true) return true;
    if (!supervision.hasGivenUp)
      supervision.fail(
        'workload-failed',
        `The workload ${workload.end?.text ?? 'did not finish'}.`,
        workload,
      );
    return false;
  }

  /**
   * Waits until the cluster is quiet. A cluster that looks wrong gets more time, because it may still
   * recover.
   */
  async settle(looksWrong = () => this.differences().some(canHeal) || this.#lacksWrites()): Promise<void> {
    const { quietMs, settleMsMax } = this.#options;
    const supervision = this.#supervision;
    let startMs = realClock.monotonic();
    const isSettled = () =>
      supervision.isQuietFor(quietMs) && (!looksWrong() || supervision.isQuietFor(this.#patienceMs()));
    const keepsChanging = () => {
      // A restart does not count towards the limit. Like the first start, it may take until the timeout.
      if (!supervision.operator.isReady) startMs = realClock.monotonic();
      return (
        realClock.monotonic() - startMs > settleMsMax + this.#patienceMs() && supervision.silenceMs < quietMs
      );
    };
    if ((await this.#waitUntil(() => isSettled() || keepsChanging())) && !keepsChanging()) return;
    supervision.fail('never-settles', this.#whyUnsettled());
  }

  /**
   * Runs the check command. A failed check is retried once, because it may depend on something that the
   * operator has not repaired yet.
   */
  async runCheck(): Promise<void> {
    const { subject, fault } = this.#options;
    if (subject.check === undefined || this.#supervision.hasGivenUp) return;
    if ((await this.#failedCheck(subject.check)) === undefined) return;
    if (fault !== undefined) await this.settle(() => true);
    const failed = await this.#failedCheck(subject.check);
    if (failed !== undefined)
      this.#supervision.fail('check-failed', `The check ${failed.end?.text ?? 'did not finish'}.`, failed);
  }

  snapshot(): Run {
    const { observer } = this.#options;
    const { injector, workloadMs, staleMs } = this.#supervision;
    return {
      changes: [...observer.changes],
      writes: [...injector.writes],
      requests: [...injector.requests],
      events: [...injector.events],
      faultMs: injector.startMs,
      initial: this.#initial,
      final: observer.objects(),
      reads: injector.reads,
      kinds: observer.kinds(),
      workloadMs,
      endMs: realClock.monotonic(),
      staleMs,
    };
  }

  /**
   * Returns the differences between the cluster and the baseline runs. The result is cached until the next
   * change.
   */
  differences(): Symptom[] {
    const { observer, baseline, fault, lateKeys } = this.#options;
    const changeCount =
      observer.changes.length + this.#supervision.injector.events.length + Number(this.wasSettled);
    if (baseline !== undefined && this.#compared.changeCount !== changeCount) {
      const all = sinceFault(baseline, this.snapshot(), this.wasSettled ? undefined : fault?.at);
      this.#compared = { changeCount, symptoms: all.filter((one) => !lateKeys?.has(keyOfSymptom(one))) };
    }
    return this.#compared.symptoms;
  }

  result(run: Run, differences: readonly Symptom[]): Trial {
    const { failures, injector, operator, workload, isInconclusive, silenceMs, longestSilenceMs } =
      this.#supervision;
    const { subject, baseline } = this.#options;
    // The first symptom is the one that the report highlights.
    const symptoms = [
      ...failures.filter(({ type }) => type === 'operator-exited'),
      ...violations(subject.invariants ?? [], run, baseline?.naming ?? NO_NAMING),
      ...differences,
      ...failures.filter(({ type }) => type !== 'operator-exited'),
    ];
    const race = this.#raceBehind(run, symptoms);
    return {
      run,
      symptoms,
      race,
      split: this.#supervision.split,
      wasInjected: injector.phase !== 'armed',
      isInconclusive: isInconclusive || race !== undefined,
      waitedMs: silenceMs,
      longestSilenceMs,
      startup: this.#startup,
      operatorLog: operator.log,
      workloadLog: (workload?.output ?? '') + this.#checkLog,
    };
  }

  /**
   * A race in the workload can explain a different final state, but not an exit, a repeated action or a
   * violated invariant.
   */
  #raceBehind(run: Run, symptoms: readonly Symptom[]): string | undefined {
    const { baseline } = this.#options;
    const { injector, releasedMs } = this.#supervision;
    const { hiddenResource } = injector.hooks;
    const isAboutState =
      symptoms.length > 0 && symptoms.every((one) => canHeal(one) || one.type === 'condition');
    if (baseline === undefined || hiddenResource === undefined || !isAboutState) return undefined;
    return workloadRace(baseline, run, hiddenResource, releasedMs);
  }

  #waitUntil(isDone: () => boolean, awaited?: string | (() => string)): Promise<boolean> {
    const { onSilence, timeoutMs } = this.#options;
    const startMs = realClock.monotonic();
    return this.#supervision.waitUntil(() => {
      if (awaited !== undefined)
        onSilence?.(
          typeof awaited === 'string' ? awaited : awaited(),
          Math.min(this.#supervision.silenceMs, realClock.monotonic() - startMs),
        );
      return isDone();
    }, timeoutMs);
  }

  #patienceMs(): number {
    const { injector, workload } = this.#supervision;
    const { hasSeenError, userAgents } = injector;
    return this.#options.patienceMs({
      hasSeenError,
      userAgents,
      isWorkloadRunning: workload?.end === undefined,
    });
  }

  #lacksWrites(): boolean {
    const { injector, workloadMs } = this.#supervision;
    return writeCount({ writes: injector.writes, workloadMs }) < (this.#options.writesMin ?? 0);
  }

  #whyUnsettled(): string {
    const { ignores, baseline } = this.#options;
    const { operator, lastChange } = this.#supervision;
    if (!operator.isReady || lastChange === undefined) return 'The operator did not start again.';
    const [field] = lastChange.type === 'MODIFIED' ? relevantFields(lastChange, ignores) : [];
    const object = new Names(baseline?.naming ?? NO_NAMING).idOf(lastChange.object);
    return `The cluster never settles: ${field === undefined ? '' : `${field} of `}${object} keeps changing.`;
  }

  /** Runs the check, and returns its process if it failed. */
  async #failedCheck(command: string): Promise<Program | undefined> {
    await using check = Program.shell(command, this.#options.sandbox.direct);
    await this.#waitUntil(() => check.end !== undefined, 'The check is still running');
    this.#checkLog = check.output;
    return check.end?.isSuccess === true ? undefined : check;
  }
}
