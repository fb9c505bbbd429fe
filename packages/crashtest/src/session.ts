/** Runs an operator's workload on one cluster: first undisturbed, and then with faults. */
import { copyFile } from 'node:fs/promises';
import { type ClientConfig, createClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { type Baseline, disagreements, learnBaseline } from './core/checks.ts';
import { compareRuns } from './core/evidence.ts';
import type { Fault } from './core/faults/index.ts';
import { type Evidence, isDifference, keyOfSymptom } from './core/findings.ts';
import { signsOfFailure } from './core/health.ts';
import { ignoring, unusedPatterns } from './core/ignore.ts';
import { findLoops, type Loop, loopText, possibleLoopWarning } from './core/loops.ts';
import { learnPace, UNKNOWN_PACE } from './core/pace.ts';
import { cleanerOf, redactSymptom } from './core/redact.ts';
import type { Subject } from './core/replay-file.ts';
import { type Run, writeCount } from './core/run.ts';
import type { Symptom } from './core/symptom.ts';
import { durationText } from './core/words.ts';
import { Observer } from './observer.ts';
import type { Startup } from './operator.ts';
import type { OperatorPod } from './operator-pod.ts';
import { Program } from './program.ts';
import type { Sandbox } from './sandbox.ts';
import { Supervision } from './supervision.ts';
import { runTrial, type Trial, type TrialOptions } from './trial.ts';

/** The cluster to test on. */
export interface Cluster {
  /**
   * Creates an empty cluster, in place of the last one. Returns the path of the administrator's kubeconfig.
   */
  create(): Promise<string>;
  /** Saves and restores the cluster's state. Undefined if the cluster has to be recreated for each run. */
  readonly saves?: { save(): Promise<void>; reset(): Promise<void> } | undefined;
}

export interface SessionOptions {
  readonly subject: Subject;
  readonly cluster: Cluster;
  readonly sandbox: Sandbox;
  /** If this is undefined, the operator runs as the administrator and gets only a kubeconfig. */
  readonly pod?: OperatorPod | undefined;
  /** Overrides the default time that the operator is given to recover. */
  readonly settleMs: number | undefined;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Prints a line of progress. */
  readonly tell: (line: string) => void;
  /** Prints a warning, and keeps it for the report. */
  readonly warn: (line: string) => void;
  /** Returns a recording of the last run, if the report needs one. */
  readonly record?: (() => Promise<string | undefined>) | undefined;
}

const UNDISTURBED_RUNS = 3;
/**
 * How long the first run waits for further changes. It waits longer than later runs, to detect work that the
 * operator starts from a timer.
 */
const FIRST_QUIET_MS = 6000;
const FIRST_START_MS = 60_000;
const QUIET_MS = 400;
/**
 * The short timeout for a trial's first attempt. That attempt only decides whether the trial is repeated with
 * longer timeouts.
 */
const HASTY_MS = 2000;
/**
 * The longer timeouts that apply when a trial is repeated. They allow for operators that back off after an
 * error, for the 30 s timeout of `kubectl wait`, and for the 60 s that kopf waits before it retries a handler
 * after any exception.
 */
const PATIENCE_MS = { usual: 10_000, afterError: 20_000, workload: 35_000, kopf: 65_000 };
const RESTLESS_MS = { undisturbed: 30_000, trial: 10_000 };
/** After this long without a change, the user is told which command is being waited for. */
const SILENCE_MS = 30_000;
/** How long `loops` watches the operator, after it has had time to finish its work. */
const LOOP_WINDOW_MS = 20_000;
const SIGNS_MAX = 3;
/** How much of a command's output an error shows. This is enough for most stack traces. */
const LOG_LINES = 40;

export class Session implements Disposable {
  readonly #options: SessionOptions;
  readonly #ignores;
  #connection: { readonly upstream: ClientConfig; readonly observer: Observer } | undefined;
  #setup: Program | undefined;
  #startup: Startup | undefined;
  #pace = UNKNOWN_PACE;
  /** The longest observed time between the end of the workload and the last change to the cluster. */
  #tailMs = 0;
  #lateKeys: ReadonlySet<string> | undefined;
  protected baseline: Baseline | undefined;
  readonly #awaited = new Set<string>();

  constructor(options: SessionOptions) {
    this.#options = options;
    // Ignore the APIService status, because the API server reports an aggregated API as unavailable whenever
    // the operator is down.
    const patterns = [...options.subject.ignore, ...(options.pod === undefined ? [] : ['APIService:status'])];
    this.#ignores = ignoring(patterns, () => this.#connection?.observer.resources);
  }

  /**
   * Runs the workload without faults and returns the baseline. Throws if those runs fail or their results
   * differ.
   */
  async learn(): Promise<Baseline> {
    const { settleMs, signal, tell, warn } = this.#options;
    const runs: Run[] = [];
    const operatorLogs: string[] = [];
    while (runs.length < UNDISTURBED_RUNS) {
      tell(`Undisturbed run ${runs.length + 1} of ${UNDISTURBED_RUNS}`);
      const [isFirst, slackMs] = [runs.length === 0, 2 * this.#pace.reactionMs];
      const patienceMs = (settleMs ?? (isFirst ? PATIENCE_MS.afterError : FIRST_QUIET_MS)) + slackMs;
      const trial = await this.#run({
        quietMs: isFirst ? (settleMs ?? FIRST_QUIET_MS) : 2 * QUIET_MS + slackMs,
        writesMin: isFirst ? 1 : Math.min(...runs.map(writeCount)),
        patienceMs: ({ isWorkloadRunning }) => (isWorkloadRunning ? Infinity : patienceMs),
        settleMsMax: RESTLESS_MS.undisturbed + (settleMs ?? 0),
        onSilence: (awaited, silenceMs) => this.#onSilence(awaited, silenceMs),
        signal,
      });
      const { run, startup, operatorLog } = trial;
      if (isFirst) this.#warnOfUnusedPatterns(run);
      requireSuccess(trial, isFirst);
      if (isFirst)
        for (const loop of findLoops(run, this.#ignores, FIRST_QUIET_MS).slice(0, SIGNS_MAX))
          warn(`the operator may be in a loop; check it with --loops.\n  ${loopText(loop)}`);
      runs.push(run);
      operatorLogs.push(operatorLog);
      // Later runs only wait for the requests that the operator makes at every start.
      const known = this.#startup ?? startup;
      this.#startup = { ...known, reads: known.reads.filter((read) => startup.reads.includes(read)) };
      this.#pace = learnPace(runs, this.#ignores);
      this.#tailMs = Math.max(this.#tailMs, (run.writes.at(-1)?.change.atMs ?? 0) - run.workloadMs[1]);
    }
    const baseline = (this.baseline = learnBaseline(runs, this.#ignores));
    const signs = signsOfFailure(baseline, operatorLogs).slice(0, SIGNS_MAX);
    const failing =
      'the operator seems to fail even without faults, so trials may miss bugs or report harmless differences.';
    if (signs.length > 0) warn([failing, ...signs].join('\n  '));
    const lines = disagreements(baseline).slice(0, 10);
    if (lines.length === 0) return baseline;
    const hint = 'Make the workload wait for the operator, raise --settle, or mask a kind with --ignore.';
    throw new Error(['the undisturbed runs disagree.', ...lines.map((line) => `  ${line}`), hint].join('\n'));
  }

  /**
   * Runs the workload once without faults, and returns the objects that the operator still writes afterwards.
   */
  async loops(): Promise<Loop[]> {
    const { settleMs = PATIENCE_MS.usual, signal, tell, warn } = this.#options;
    const observeMs = settleMs + LOOP_WINDOW_MS;
    tell(`Running the workload, and then watching the operator for ${durationText(observeMs)}`);
    const trial = await this.#run({
      observeMs,
      quietMs: 0,
      patienceMs: () => Infinity,
      settleMsMax: 0,
      onSilence: (awaited, silenceMs) => this.#onSilence(awaited, silenceMs),
      signal,
    });
    this.#warnOfUnusedPatterns(trial.run);
    const loops = findLoops(trial.run, this.#ignores, LOOP_WINDOW_MS);
    requireSuccess(trial, loops.length === 0);
    const warning = possibleLoopWarning(trial.run, this.#ignores, LOOP_WINDOW_MS);
    if (loops.length === 0 && warning !== undefined) warn(warning);
    return cleanerOf([trial.run]).cleanStrings(loops);
  }

  #onSilence(awaited: string, silenceMs: number): void {
    if (silenceMs < SILENCE_MS || this.#awaited.has(awaited)) return;
    this.#awaited.add(awaited);
    const { tell, timeoutMs } = this.#options;
    tell(
      `${awaited}, and nothing has changed for ${durationText(SILENCE_MS)}. The limit is ${durationText(timeoutMs)} (--timeout).`,
    );
  }

  #warnOfUnusedPatterns({ initial, changes }: Run): void {
    const objects = [...changes.map(({ object }) => object), ...initial];
    const resources = this.#connection?.observer.resources ?? [];
    for (const pattern of unusedPatterns(this.#options.subject.ignore, resources, objects))
      this.#options.warn(
        `--ignore "${pattern}" matched nothing in this run. Use KIND, FIELD or KIND:FIELD; single objects cannot be ignored.`,
      );
  }

  /** Returns how long a trial's first attempt waits for the operator. */
  get hastyMs(): number {
    return Math.min(HASTY_MS, this.#options.settleMs ?? Infinity) + 2 * this.#pace.reactionMs;
  }

  /** Estimates the time needed to confirm trials, given the durations of their first runs. */
  repeatMs(firstMs: readonly number[]): number {
    const { settleMs } = this.#options;
    const needsLateRun = settleMs === undefined && this.#lateKeys === undefined;
    const runsMs = needsLateRun ? [...firstMs, ...firstMs.slice(0, 1)] : firstMs;
    return runsMs.reduce((sum, ms) => sum + ms + (settleMs ?? PATIENCE_MS.afterError), 0);
  }

  /**
   * Reports whether the symptom also appeared in a fault-free run with the long timeouts, which are the ones
   * used to repeat a trial.
   */
  isLate(symptom: Symptom): boolean {
    return this.#lateKeys?.has(keyOfSymptom(symptom)) === true;
  }

  /**
   * Collects a trial's evidence for the report. Must be called before the next run, which resets the cluster.
   */
  async evidenceOf(
    { run, operatorLog, workloadLog, recording: earlier }: Trial,
    symptoms: readonly Symptom[],
    withRecording: boolean,
  ): Promise<Evidence> {
    const recording = withRecording ? (earlier ?? (await this.#options.record?.())) : undefined;
    return { ...compareRuns(this.#learned, run, symptoms), operatorLog, workloadLog, recording };
  }

  get #learned(): Baseline {
    if (this.baseline === undefined) throw new Error('the baseline runs have not finished');
    return this.baseline;
  }

  async trial(fault: Fault, how: 'hasty' | 'patient', signal: AbortSignal): Promise<Trial> {
    const { settleMs } = this.#options;
    const { reactionMs } = this.#pace;
    const patienceMs: TrialOptions['patienceMs'] = ({ hasSeenError, userAgents, isWorkloadRunning }) => {
      if (how === 'hasty') return this.hastyMs;
      const usualMs = Math.max(
        hasSeenError ? PATIENCE_MS.afterError : PATIENCE_MS.usual,
        userAgents.values().some((agent) => agent.startsWith('kopf/')) ? PATIENCE_MS.kopf : 0,
        isWorkloadRunning ? PATIENCE_MS.workload : 0,
      );
      return (settleMs ?? usualMs) + 2 * reactionMs;
    };
    const settleMsMax = RESTLESS_MS.trial + 3 * this.#tailMs;
    const options = {
      baseline: this.#learned,
      quietMs: QUIET_MS + 1.25 * reactionMs,
      patienceMs,
      settleMsMax,
      signal,
    };
    const trial = await this.#run({ ...options, fault });
    const isDecided =
      !trial.symptoms.some(isDifference) || trial.symptoms.some(({ type }) => type === 'workload-failed');
    if (how === 'hasty' || isDecided || settleMs !== undefined || this.#lateKeys !== undefined) return trial;
    // This trial waited longer than the baseline runs did, so it also saw the effects of slow timers such as
    // readiness probes. To learn those effects, do one fault-free run with the long timeouts.
    const recording = await this.#options.record?.();
    const { symptoms } = await this.#run({
      ...options,
      writesMin: Infinity,
      patienceMs: (seen) => patienceMs({ ...seen, hasSeenError: true }),
    });
    const hasFailed = symptoms.some(({ type }) => type === 'workload-failed' || type === 'operator-exited');
    this.#lateKeys = new Set(hasFailed ? [] : symptoms.map(keyOfSymptom));
    return {
      ...trial,
      recording,
      symptoms: trial.symptoms.filter((one) => !(isDifference(one) && this.isLate(one))),
    };
  }

  [Symbol.dispose](): void {
    this.#connection?.observer[Symbol.dispose]();
    this.#setup?.signal('SIGKILL');
  }

  async #run(
    options: Pick<
      TrialOptions,
      | 'writesMin'
      | 'baseline'
      | 'fault'
      | 'quietMs'
      | 'patienceMs'
      | 'settleMsMax'
      | 'observeMs'
      | 'onSilence'
      | 'signal'
    >,
  ): Promise<Trial> {
    const { subject, cluster, sandbox, pod, timeoutMs } = this.#options;
    options.signal.throwIfAborted();
    const startMs = realClock.monotonic();
    if (this.#connection !== undefined && cluster.saves !== undefined) await cluster.saves.reset();
    else this.#connection = await this.#prepare();
    const learned = {
      ignores: this.#ignores,
      pace: this.#pace,
      startup: this.#startup,
      lateKeys: this.#lateKeys,
    };
    const trial = await runTrial({
      ...options,
      ...this.#connection,
      ...learned,
      subject,
      sandbox,
      pod,
      timeoutMs,
    });
    const countedMs = Object.values(trial.split).reduce((sum, ms) => sum + ms);
    const split = { ...trial.split, reset: realClock.monotonic() - startMs - countedMs };

    const cleaner = cleanerOf([trial.run, ...(this.baseline?.outcomes.map(({ run }) => run) ?? [])]);
    return {
      ...trial,
      split,
      symptoms: trial.symptoms.map((symptom) => redactSymptom(symptom, cleaner)),
      operatorLog: cleaner.cleanLog(trial.operatorLog),
      workloadLog: cleaner.cleanLog(trial.workloadLog),
    };
  }

  /**
   * Creates the cluster, runs the setup and saves the result. Background processes that the setup starts keep
   * running.
   */
  async #prepare(): Promise<{ upstream: ClientConfig; observer: Observer }> {
    const { cluster, sandbox, pod, signal } = this.#options;
    this[Symbol.dispose]();
    const kubeconfig = await cluster.create();
    await copyFile(kubeconfig, sandbox.direct.KUBECONFIG);
    const upstream = await loadKubeconfig(kubeconfig, { userAgent: 'kubelab-crashtest' });
    const observer = new Observer(
      createClient(upstream, { clock: realClock, random: realRandom, log: silentLogger }),
    );
    this.#connection = { upstream, observer };
    await observer.begin();
    const setup = () => this.#runSetup(observer);
    if (pod === undefined) await setup();
    else {
      const token = await pod.install(observer, setup);
      this.#connection = { upstream: { ...upstream, cert: undefined, key: undefined, token }, observer };
      if (pod.lacksCertificate) await this.#startOnce(this.#connection);
    }
    // Wait for controllers to finish the work that the setup caused, so that they do not repeat it after each
    // reset.
    for (let [count, rounds] = [-1, 0]; count !== observer.changes.length && rounds < 20; rounds++) {
      count = observer.changes.length;
      await realClock.sleep(QUIET_MS, signal);
    }
    await cluster.saves?.save();
    return this.#connection;
  }

  /**
   * Starts the operator once in advance, so that it creates its certificate now instead of spending seconds
   * on that in every run. If this start fails, the first run reports the problem.
   */
  async #startOnce(connection: { upstream: ClientConfig; observer: Observer }): Promise<void> {
    const known = { ignores: this.#ignores, pace: UNKNOWN_PACE, startup: undefined };
    await using supervision = new Supervision({ ...this.#options, ...connection, ...known });
    await supervision.startProxy();
    await supervision.waitUntil(
      () => supervision.operator.isReady,
      Math.min(FIRST_START_MS, this.#options.timeoutMs),
    );
    await supervision.stopOperator();
  }

  async #runSetup(observer: Observer): Promise<void> {
    const { subject, sandbox, timeoutMs, signal } = this.#options;
    const untilMs = realClock.monotonic() + timeoutMs;
    const setup = (this.#setup = Program.shell(subject.setup ?? 'true', sandbox.direct));
    const startMs = realClock.monotonic();
    while (setup.end === undefined && realClock.monotonic() < untilMs) {
      await realClock.sleep(20, signal);
      this.#onSilence(
        'The setup is still running',
        realClock.monotonic() - (observer.changes.at(-1)?.atMs ?? startMs),
      );
    }
    if (setup.end?.isSuccess === true) return;

    await observer.catchUp('secrets');
    const output = cleanerOf([{ initial: observer.objects(), changes: observer.changes }]).cleanLog(
      setup.output,
    );
    throw new Error(
      `--setup ${setup.end?.text ?? 'did not finish in time (--timeout)'}.${tail('the setup', output)}`,
    );
  }
}

/** Throws if an undisturbed run has a symptom, or if the operator was expected to write and did not. */
function requireSuccess(
  { run, symptoms: [symptom], operatorLog, workloadLog }: Trial,
  needsWrites: boolean,
): void {
  if (symptom !== undefined) {
    const hint = symptom.message.includes('keeps changing')
      ? ' If it needs more time, make the workload wait for it. If it never stops, examine it with --loops or mask it with --ignore.'
      : '';
    const logs = tail('the workload', workloadLog) + tail('the operator', operatorLog);
    throw new Error(
      `an undisturbed run failed. ${symptom.message.replace(/ Its output: .*/, '')}${hint}${logs}`,
    );
  }
  if (run.writes.length === 0 && needsWrites)
    throw new Error(
      `the operator changed nothing during the workload, so there is nothing to test.${tail('the operator', operatorLog)}`,
    );
}

function tail(whose: string, log: string): string {
  const lines = log.trimEnd().split('\n').slice(-LOG_LINES);
  return log.trim() === ''
    ? ''
    : `\nThe last output of ${whose}:\n${lines.map((line) => `  ${line.slice(0, 400)}`).join('\n')}`;
}
