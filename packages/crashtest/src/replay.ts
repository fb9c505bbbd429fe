/** Runs the trial of a replay file several times, to find out whether its symptom is still there. */
import { realClock } from '@kubelab/component-base';
import { idOfSymptom } from './core/accepted.ts';
import type { Fault } from './core/faults/index.ts';
import { type Finding, OUTPUT } from './core/findings.ts';
import type { Recorded } from './core/replay-file.ts';
import type { Report, TrialResult } from './core/report.ts';
import type { Symptom } from './core/symptom.ts';
import { attemptOf, findingOf, type Runner, type SearchOptions } from './search.ts';

export interface ReplayOptions extends Omit<SearchOptions, 'sessions' | 'faults' | 'deadlineMs'> {
  readonly session: Runner;
  readonly fault: Fault;
  readonly recorded: Recorded;
  readonly attempts: number;
}

/**
 * Ordered by precedence, lowest first. The result of a replay is the highest result of any of its attempts.
 */
const VERDICTS: readonly TrialResult['result'][] = ['passed', 'accepted', 'finding'];

export class Replayer {
  readonly #options: ReplayOptions;
  readonly #trial: TrialResult;
  /** The recorded symptom, from the first attempt that showed it. */
  #recurrence: Finding | undefined;
  /** The attempts that only showed other differences. */
  readonly #others: Finding[] = [];
  readonly #counts = { recurred: 0, judged: 0, accepted: 0, withoutVerdict: 0 };

  constructor(options: ReplayOptions) {
    this.#options = options;
    this.#trial = { fault: options.fault, result: 'not-tried', durationMs: 0 };
  }

  async run(): Promise<void> {
    const { fault, attempts, budget } = this.#options;
    for (let count = 0; count < attempts && (count === 0 || !budget.aborted); count++) {
      const startMs = realClock.monotonic();
      const result = await this.#attempt();
      const durationMs = Math.round(realClock.monotonic() - startMs);
      this.#trial.durationMs += durationMs;
      this.#options.onTrial({ fault, result, durationMs });
    }
  }

  /**
   * The recorded symptom is a finding if it appears once more. Any other difference has to appear in two
   * attempts (FIND-1).
   */
  result(): Pick<Report, 'findings' | 'intermittent' | 'trials' | 'replay'> {
    const { recurred, judged, accepted, withoutVerdict } = this.#counts;
    const idsOf = ({ symptoms }: Finding) => symptoms.map((symptom) => this.#idOf(symptom));
    const isRepeated = (symptom: Symptom) =>
      this.#others.filter((other) => idsOf(other).includes(this.#idOf(symptom))).length > 1;
    const failing = this.#others.filter(({ symptoms }) => symptoms.some(isRepeated));
    const repeats = failing.map((other) => ({ ...other, symptoms: other.symptoms.filter(isRepeated) }));
    const distinct = [...Map.groupBy(repeats, (other) => idsOf(other)[0]).values()].flatMap((same) =>
      same.slice(0, 1),
    );
    const findings = [...(this.#recurrence === undefined ? [] : [this.#recurrence]), ...distinct];
    const failed = recurred + accepted + failing.length;
    const trial: TrialResult = {
      ...this.#trial,
      ...(findings.length > 0 && { result: 'finding', finding: 1, detail: undefined }),
      attempts: { failed, passed: judged - failed, withoutVerdict },
    };
    const { symptom, summary } = this.#options.recorded;
    return {
      findings,
      intermittent: this.#others.filter((other) => !failing.includes(other)),
      trials: [trial],
      replay: { symptom: symptom?.message ?? summary, recurred: recurred + accepted, judged },
    };
  }

  async #attempt(): Promise<TrialResult['result']> {
    const { session, fault, signal, onStep } = this.#options;
    const run = await session.trial(fault, 'patient', signal);
    const { all, symptoms, verdict } = attemptOf(run, this.#options.accepted);
    const isJudged = verdict === undefined || VERDICTS.includes(verdict.result);
    const outcome = verdict ?? { result: 'passed', detail: undefined };
    if (VERDICTS.indexOf(outcome.result) >= VERDICTS.indexOf(this.#trial.result))
      Object.assign(this.#trial, outcome);
    this.#counts[isJudged ? 'judged' : 'withoutVerdict']++;
    if (!isJudged) return outcome.result;
    const own = symptoms.filter((symptom) => this.#isRecorded(symptom));
    if (own.length > 0) {
      const ordered = [...new Set([...own, ...symptoms])];
      if (this.#counts.recurred++ === 0)
        await onStep('Found', (this.#recurrence = await findingOf(session, fault, run, ordered)));
      return 'finding';
    }
    if (verdict === undefined) this.#others.push(await findingOf(session, fault, run, symptoms));
    else if (all.some((symptom) => this.#isRecorded(symptom))) this.#counts.accepted++;
    return verdict?.result ?? 'not-repeated';
  }

  #idOf(symptom: Symptom): string {
    return this.#options.generalize(idOfSymptom(symptom));
  }

  /**
   * Files from before version 0.3.0 describe their symptom only in the summary. If a file has no summary
   * either, any symptom counts.
   */
  #isRecorded(symptom: Symptom): boolean {
    const { recorded, generalize } = this.#options;
    if (recorded.symptom !== undefined) return this.#idOf(symptom) === this.#idOf(recorded.symptom);
    const summary = generalize(recorded.summary ?? '');
    const message = generalize(symptom.message.split(OUTPUT)[0] ?? '');
    const { type, object = '', field = '' } = symptom;
    return (
      summary.includes(message) ||
      message.startsWith(summary.replace(/…$/, '')) ||
      (type === 'field' &&
        summary.includes(generalize(`${object} has `)) &&
        summary.includes(generalize(` ${field}`)))
    );
  }
}
