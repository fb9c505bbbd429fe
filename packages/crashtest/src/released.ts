/** Exports of earlier releases that kubelab itself no longer uses. */
import { Accepted } from './core/accepted.ts';
import type { Baseline } from './core/checks.ts';
import type { Fault } from './core/faults/index.ts';
import type { Finding } from './core/findings.ts';
import { type Runner, Search, type SearchOptions } from './search.ts';
import type { Trial } from './trial.ts';

interface ReleasedSession {
  readonly hastyMs: number;
  trial(baseline: Baseline, ...rest: Parameters<Runner['trial']>): Promise<Trial>;
}

interface ReleasedOptions extends Pick<SearchOptions, 'faults' | 'budget' | 'signal' | 'onTrial'> {
  readonly session: Runner | ReleasedSession;
  readonly baseline: Baseline;
  onFinding(finding: ReturnType<typeof withReleasedFields>, number: number): Promise<void>;
}

/** Runs a `Search` on one session, with no accepted symptoms. */
export async function search(options: ReleasedOptions) {
  const { session, baseline } = options;
  const unconfirmed = new Set<Fault>();
  let count = 0;
  const running = new Search({
    ...options,
    sessions: ['evidenceOf' in session ? session : runnerOf(session, baseline)],
    generalize: baseline.generalize,
    accepted: new Accepted('', baseline.generalize),
    deadlineMs: Infinity,
    // The caller expects each trial's final result.
    onTrial: (trial) =>
      trial.result === 'not-repeated' ? unconfirmed.add(trial.fault) : options.onTrial(trial),
    async onStep(step, finding) {
      if (step === 'Found') await options.onFinding(withReleasedFields(finding), ++count);
    },
  });
  await running.run();
  const { findings, trials } = running.result();
  for (const trial of trials) if (unconfirmed.has(trial.fault)) options.onTrial(trial);
  return { findings: findings.map(withReleasedFields), trials: [...trials] };
}

function runnerOf(session: ReleasedSession, baseline: Baseline): Runner {
  return {
    hastyMs: session.hastyMs,
    trial: (...rest) => session.trial(baseline, ...rest),
    evidenceOf: async ({ operatorLog, workloadLog }) => ({
      comparison: '',
      failedWrites: [],
      operatorLog,
      workloadLog,
    }),
    isLate: () => false,
    repeatMs: () => 0,
  };
}

/** Keeps the current fields too, so that the finding can be passed to the report functions. */
function withReleasedFields(finding: Finding) {
  const { operatorLog, workloadLog } = finding.evidence;
  return {
    ...finding,
    operatorLog,
    workloadLog,
    also: finding.also.map((one) => ({ ...one.fault, ...one })),
  };
}
