/** Runs the trials, repeats those with symptoms, and merges the findings. */
import { realClock } from '@kubelab/component-base';
import type { Baseline } from './core/checks.ts';
import type { Fault } from './core/faults/index.ts';
import { type Finding, repeated, sameCause } from './core/findings.ts';
import type { TrialResult } from './core/report.ts';
import type { Session } from './session.ts';
import type { Trial } from './trial.ts';

export interface SearchOptions {
  readonly session: Pick<Session, 'trial' | 'hastyMs'>;
  readonly baseline: Baseline;
  readonly faults: readonly Fault[];
  /** Ends the search. Only the first trial and a trial that is being repeated still run to completion. */
  readonly budget: AbortSignal;
  readonly signal: AbortSignal;
  onTrial(result: TrialResult): void;
  /** Called while the cluster is still in the state that shows the finding. */
  onFinding(finding: Finding, number: number): Promise<void>;
}

const REPEATS_MAX = 2;

export async function search(
  options: SearchOptions,
): Promise<{ findings: Finding[]; trials: TrialResult[] }> {
  const { session, baseline, budget, signal } = options;
  const findings: Finding[] = [];
  type Verdict = Pick<TrialResult, 'result' | 'finding' | 'detail'>;

  function merge(fault: Fault, { symptoms }: Pick<Trial, 'symptoms'>): Verdict | undefined {
    const known = sameCause(findings, { fault, symptoms }, baseline.generalize);
    known?.also.push(fault);
    return known && { result: 'finding', finding: findings.indexOf(known) + 1 };
  }

  /** FIND-1: a finding needs the same symptom in two runs, the second of which uses the long timeouts. */
  async function judge(fault: Fault): Promise<Verdict> {
    const limit = fault === options.faults[0] ? signal : AbortSignal.any([signal, budget]);
    const first = await session.trial(baseline, fault, 'hasty', limit);
    const detail = first.symptoms[0]?.message;
    if (!first.wasInjected) return { result: 'not-reached', detail };
    if (first.isInconclusive) return { result: 'inconclusive' };
    if (detail === undefined) return { result: 'passed' };
    const known = merge(fault, first);
    if (known !== undefined) return known;
    let seen = first.symptoms;
    for (let count = 0; count < REPEATS_MAX && (count === 0 || !budget.aborted); count++) {
      const again = await session.trial(baseline, fault, 'patient', signal);
      if (!again.wasInjected || again.isInconclusive) continue;
      if (again.symptoms.length === 0 && again.longestSilenceMs > session.hastyMs)
        return { result: 'passed' };
      const symptoms = repeated(seen, again.symptoms);
      seen = [...seen, ...again.symptoms];
      if (symptoms.length === 0) continue;
      const merged = merge(fault, { symptoms });
      if (merged !== undefined) return merged;
      const { operatorLog, workloadLog } = again;
      const waitedMs = again.waitedMs >= session.hastyMs ? again.waitedMs : 0;
      const finding = { fault, symptoms, also: [], waitedMs, operatorLog, workloadLog };
      await options.onFinding(finding, findings.push(finding));
      return { result: 'finding', finding: findings.length };
    }
    return { result: 'not-repeated', detail };
  }

  const trials: TrialResult[] = [];
  for (const fault of options.faults) {
    const startMs = realClock.monotonic();
    const verdict = await judge(fault).catch((error: unknown): Verdict => {
      if (signal.aborted || error !== budget.reason) throw error;
      return { result: 'not-tried' };
    });
    const trial = { fault, ...verdict, durationMs: Math.round(realClock.monotonic() - startMs) };
    trials.push(trial);
    if (trial.result !== 'not-tried') options.onTrial(trial);
  }
  return { findings, trials };
}
