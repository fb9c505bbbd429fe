/** Runs the trials, repeats the ones that show symptoms, and merges the findings. */
import { realClock } from '@kubelab/component-base';
import type { Accepted } from './core/accepted.ts';
import type { Fault } from './core/faults/index.ts';
import {
  canHeal,
  except,
  type Finding,
  isDifference,
  repeated,
  sameCause,
  significant,
} from './core/findings.ts';
import type { Report, TrialResult } from './core/report.ts';
import type { Symptom } from './core/symptom.ts';
import type { Session } from './session.ts';
import type { Trial } from './trial.ts';

export type Runner = Pick<Session, 'trial' | 'evidenceOf' | 'hastyMs' | 'isLate' | 'repeatMs'>;

export interface SearchOptions {
  /** Each session runs one trial at a time, on its own cluster. */
  readonly sessions: readonly Runner[];
  readonly faults: readonly Fault[];
  readonly generalize: (id: string) => string;
  readonly accepted: Accepted;
  /**
   * Aborted when the time budget runs out, which ends the search. The first trial still runs to completion,
   * and each new symptom is still retested once.
   */
  readonly budget: AbortSignal;
  /** When `budget` will be aborted, on the monotonic clock. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  /**
   * Called after a trial's first run. If that run showed a new symptom, the trial's result is still
   * `not-repeated`, because the symptom has not been retested yet.
   */
  onTrial(result: TrialResult): void;
  onStep(step: 'Suspected' | 'Confirming' | 'Found', finding: Finding): Promise<void>;
}

/**
 * An unconfirmed finding. It holds symptoms that appeared in one run of a trial and in none of that trial's
 * earlier runs.
 */
type Suspect = Finding & {
  readonly trial: TrialResult;
  /** The symptoms of all runs of the trial so far. */
  seen: readonly Symptom[];
  /** The symptoms that are already part of a finding, and no longer count. */
  readonly known: readonly Symptom[];
  repeatsLeft: number;
};

interface Attempt {
  readonly all: readonly Symptom[];
  /** The significant symptoms that are not listed in the `--accepted` file. */
  readonly symptoms: readonly Symptom[];
  /**
   * The attempt's result, if it is already known. Undefined if `symptoms` may be a finding, in which case the
   * caller decides the result.
   */
  readonly verdict: Pick<TrialResult, 'result' | 'detail'> | undefined;
}

const REPEATS_MAX = 3;

export class Search {
  readonly #options: SearchOptions;
  readonly #trials: readonly TrialResult[];
  readonly #untried: TrialResult[];
  readonly #findings: Finding[] = [];
  readonly #suspects: Suspect[] = [];
  readonly #unconfirmed: Suspect[] = [];
  /** The unconfirmed findings for which confirmation runs have started. */
  readonly #repeated: Suspect[] = [];
  readonly #failure = new AbortController();
  readonly #signal: AbortSignal;

  constructor(options: SearchOptions) {
    this.#options = options;
    this.#trials = options.faults.map((fault) => ({ fault, result: 'not-tried', durationMs: 0 }));
    this.#untried = [...this.#trials];
    this.#signal = AbortSignal.any([options.signal, this.#failure.signal]);
  }

  /**
   * Runs the trials in order. A trial with a new symptom is repeated at once. Further repeats wait until the
   * end, and the search stops trying new faults early enough for them to fit in the time budget.
   */
  async run(): Promise<void> {
    const work = async (session: Runner) => {
      while (!this.#signal.aborted) {
        const trial = this.#hasTime(session) ? this.#untried.shift() : undefined;
        const suspect = trial === undefined ? this.#unconfirmed.shift() : undefined;
        if (trial !== undefined) await this.#explore(session, trial);
        else if (suspect !== undefined) await this.#confirm(session, suspect);
        else return;
      }
    };
    await Promise.all(
      this.#options.sessions.map((session) =>
        work(session).catch((error: unknown) => this.#failure.abort(error)),
      ),
    );
    this.#signal.throwIfAborted();
  }

  /**
   * Returns the results so far, even after an interruption. Symptoms that were seen only once are reported as
   * intermittent.
   */
  result(): Pick<Report, 'findings' | 'intermittent' | 'trials'> {
    const intermittent: Finding[] = [];
    for (const suspect of this.#suspects) {
      if (suspect.trial.result !== 'not-repeated' || this.#merge(suspect.trial, suspect.symptoms)) continue;
      const known = sameCause(intermittent, suspect, this.#options.generalize);
      known?.also.push(suspect);
      suspect.trial.intermittent =
        known === undefined ? intermittent.push({ ...suspect, also: [] }) : intermittent.indexOf(known) + 1;
    }
    return { findings: this.#findings, intermittent, trials: this.#trials };
  }

  /**
   * Reports whether there is time to start another run and still confirm all pending findings before the
   * deadline.
   */
  #hasTime(session: Runner): boolean {
    const { budget, deadlineMs, generalize, sessions } = this.#options;
    const distinct = this.#unconfirmed.filter(
      (one) => sameCause([...this.#findings, ...this.#unconfirmed], one, generalize) === one,
    );
    const firstMs = distinct.map(({ trial }) => trial.durationMs);
    // Reserve time for the confirmation runs and for the trial that is about to start. That trial is counted
    // as one more confirmation run.
    const reserveMs = session.repeatMs([...firstMs, ...firstMs.slice(0, 1)]) / sessions.length;
    return (
      this.#untried.length === this.#trials.length ||
      (!budget.aborted && realClock.monotonic() + reserveMs < deadlineMs)
    );
  }

  async #explore(session: Runner, trial: TrialResult): Promise<void> {
    const { budget } = this.#options;
    const limit = trial === this.#trials[0] ? this.#signal : AbortSignal.any([this.#signal, budget]);
    const attempt = await this.#attempt(session, trial, 'hasty', limit).catch((error: unknown) => {
      if (this.#signal.aborted || error !== budget.reason) throw error;
    });
    if (attempt === undefined) return;
    const { run, symptoms, verdict } = attempt;
    trial.split = run.split;
    if (verdict !== undefined) Object.assign(trial, verdict);
    const isOpen = verdict === undefined && !this.#merge(trial, symptoms);
    const suspect = isOpen ? await this.#suspect(session, trial, run, symptoms) : undefined;
    this.#options.onTrial(trial);
    if (suspect === undefined) return;
    const isNew = sameCause(this.#suspects, suspect, this.#options.generalize) === suspect;
    if (isNew) await this.#confirm(session, suspect);
    else this.#unconfirmed.push(suspect);
  }

  /**
   * Records an unconfirmed finding. Its evidence is collected now, because the symptoms may never occur
   * again.
   */
  async #suspect(
    session: Runner,
    trial: TrialResult,
    run: Trial,
    symptoms: readonly Symptom[],
  ): Promise<Suspect> {
    const { fault } = trial;
    const isNew = () =>
      sameCause(this.#suspects, { fault, symptoms }, this.#options.generalize) === undefined;
    const evidence = await session.evidenceOf(run, symptoms, isNew());
    const suspect = {
      fault,
      symptoms,
      also: [],
      waitedMs: 0,
      evidence,
      trial,
      seen: symptoms,
      known: [],
      repeatsLeft: REPEATS_MAX,
    };
    Object.assign(trial, { result: 'not-repeated', detail: symptoms[0]?.message });
    // Another job may have seen the same symptom in the meantime.
    const isAnnounced = !isNew();
    this.#suspects.push(suspect);
    if (!isAnnounced) await this.#options.onStep('Suspected', suspect);
    return suspect;
  }

  /**
   * FIND-1: confirms a finding only if the same symptom appears in two runs. Queues the suspect again if it
   * needs another repeat.
   */
  async #confirm(session: Runner, suspect: Suspect): Promise<void> {
    const { budget, generalize } = this.#options;
    const { trial } = suspect;
    if (suspect.known.length === 0 && this.#merge(trial, suspect.symptoms)) return;
    // Mark the trial as passed if the fault did not cause the symptoms. That is the case if every symptom is
    // a difference that also appeared in a fault-free run with the long timeouts.
    if (suspect.symptoms.every((symptom) => isDifference(symptom) && session.isLate(symptom)))
      return void Object.assign(trial, { result: 'passed', detail: undefined });
    const earlier = budget.aborted ? sameCause(this.#repeated, suspect, generalize) : undefined;
    if (earlier !== undefined) {
      // An earlier trial had the same symptom but passed when it was rerun with longer timeouts. There is no
      // time left to rerun the current trial, so give it the result `not-tried`.
      if (earlier.trial.result === 'passed') trial.result = 'not-tried';
      return;
    }
    if (suspect.repeatsLeft === REPEATS_MAX) {
      this.#repeated.push(suspect);
      await this.#options.onStep('Confirming', suspect);
    }
    suspect.repeatsLeft--;
    const open = await this.#repeat(session, suspect);
    if (open !== undefined && open.repeatsLeft > 0) this.#unconfirmed.push(open);
  }

  /** Reruns the trial of an unconfirmed finding. Returns what is still unconfirmed afterwards. */
  async #repeat(session: Runner, suspect: Suspect): Promise<Suspect | undefined> {
    const { trial, seen, known } = suspect;
    // Waiting longer cannot undo what has already happened, such as a repeated action.
    const how = seen.some(canHeal) ? 'patient' : 'hasty';
    const { run, symptoms: all, verdict } = await this.#attempt(session, trial, how, this.#signal);
    // A slow operator can only explain symptoms from the first run, because later runs already use the long
    // timeouts.
    const wasSlow = run.longestSilenceMs > session.hastyMs && seen === suspect.symptoms;
    const isExplained = (symptom: Symptom) => session.isLate(symptom) || (wasSlow && canHeal(symptom));
    if (verdict !== undefined) {
      const isCleared =
        (verdict.result === 'passed' || verdict.result === 'accepted') && seen.every(isExplained);
      return isCleared ? void Object.assign(trial, verdict) : suspect;
    }
    const symptoms = significant(except(all, known)).filter(
      (symptom) => how === 'patient' || !canHeal(symptom),
    );
    const common = significant(repeated(seen, symptoms));
    if (common.length === 0) {
      if (symptoms.length === 0) return suspect;
      suspect.seen = [...seen, ...symptoms];
      await this.#suspect(session, trial, run, symptoms);
      return suspect;
    }
    const finding = await findingOf(session, trial.fault, run, common);
    if (!this.#merge(trial, common)) {
      Object.assign(trial, { result: 'finding', finding: this.#findings.push(finding), detail: undefined });
      await this.#options.onStep('Found', finding);
    }
    const rest = except(suspect.symptoms, common);
    const [main] = rest;
    const hasFailed = common.some(({ type }) => type === 'workload-failed');
    if (main === undefined || main !== suspect.symptoms[0] || hasFailed || isExplained(main))
      return undefined;
    // Only secondary symptoms were reproduced, so keep trying to confirm the main symptom. Use a copy of the
    // trial for this. The report does not count the copy.
    const copy = { ...trial, result: 'not-repeated' } as const;
    const own: Suspect = {
      ...suspect,
      symptoms: rest,
      seen: rest,
      known: [...known, ...common],
      trial: copy,
    };
    this.#suspects.push(own);
    return own;
  }

  async #attempt(
    session: Runner,
    trial: TrialResult,
    how: 'hasty' | 'patient',
    signal: AbortSignal,
  ): Promise<Attempt & { readonly run: Trial }> {
    const startMs = realClock.monotonic();
    const run = await session.trial(trial.fault, how, signal);
    trial.durationMs += Math.round(realClock.monotonic() - startMs);
    return { run, ...attemptOf(run, this.#options.accepted) };
  }

  /**
   * Merges the trial into an existing finding with the same cause. Returns false if there is no such finding.
   */
  #merge(trial: TrialResult, symptoms: readonly Symptom[]): boolean {
    const known = sameCause(this.#findings, { fault: trial.fault, symptoms }, this.#options.generalize);
    if (known === undefined) return false;
    known.also.push({ fault: trial.fault, symptoms });
    Object.assign(trial, {
      result: 'finding',
      finding: this.#findings.indexOf(known) + 1,
      detail: undefined,
    });
    return true;
  }
}

export function attemptOf(run: Trial, accepted: Accepted): Attempt {
  const all = significant(run.symptoms);
  const symptoms = accepted.without(all);
  const detail = (all[0] ?? run.symptoms[0])?.message;
  const verdictOf = (): Attempt['verdict'] => {
    if (!run.wasInjected) return { result: 'not-reached', detail };
    if (run.isInconclusive) return { result: 'inconclusive', detail: run.race };
    return symptoms.length > 0 ? undefined : { result: all.length > 0 ? 'accepted' : 'passed', detail };
  };
  return { all, symptoms, verdict: verdictOf() };
}

/** Builds a finding from the session's most recent run. */
export async function findingOf(
  session: Runner,
  fault: Fault,
  run: Trial,
  symptoms: readonly Symptom[],
): Promise<Finding> {
  const waitedMs = run.waitedMs >= session.hastyMs && symptoms.some(canHeal) ? run.waitedMs : 0;
  return { fault, symptoms, also: [], waitedMs, evidence: await session.evidenceOf(run, symptoms, true) };
}
