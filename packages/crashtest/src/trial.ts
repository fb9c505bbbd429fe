/** One run of the workload, with or without a fault. */
import { writeFile } from 'node:fs/promises';
import type { ClientConfig } from '@kubelab/client';
import { realClock } from '@kubelab/component-base';
import { type Baseline, compare, compareUnfinished, type Symptom } from './core/checks.ts';
import { type Ignores, relevantFields } from './core/fields.ts';
import { keyOfSymptom } from './core/findings.ts';
import { Names, NO_NAMING } from './core/names.ts';
import { isActivity, type Pace } from './core/pace.ts';
import { hasBlockingWebhook } from './core/plan.ts';
import type { Subject } from './core/replay-file.ts';
import { type Change, type Fault, type Run, writeCount } from './core/run.ts';
import { durationText } from './core/words.ts';
import { Injector } from './injector.ts';
import type { Observer } from './observer.ts';
import { Operator, type Startup } from './operator.ts';
import { Program } from './program.ts';
import { startProxy } from './proxy.ts';
import type { Sandbox } from './sandbox.ts';

export interface TrialOptions {
  readonly subject: Subject;
  readonly upstream: ClientConfig;
  readonly observer: Observer;
  readonly sandbox: Sandbox;
  readonly ignores: Ignores;
  readonly pace: Pace;
  readonly startup: Startup | undefined;
  /** Both are absent in an undisturbed run. */
  readonly baseline?: Baseline;
  readonly fault?: Fault;
  /** The differences that also appear without a fault, given time. */
  readonly lateKeys: ReadonlySet<string> | undefined;
  /** An undisturbed run with fewer writes since the start of the workload waits as if it had symptoms. */
  readonly writesMin?: number;
  /** How long nothing may change before a cluster without symptoms counts as settled. */
  readonly quietMs: number;
  /** The same for a cluster with symptoms, or with a workload that is still waiting. */
  patienceMs(seen: {
    readonly hasSeenError: boolean;
    readonly userAgent: string;
    readonly isWorkloadRunning: boolean;
  }): number;
  /** The limit for the operator's start, for the workload, and for the check. */
  readonly timeoutMs: number;
  /** The limit for the time that the cluster keeps changing after the workload. */
  readonly settleMsMax: number;
  readonly signal: AbortSignal;
}

export interface Trial {
  readonly run: Run;
  readonly symptoms: readonly Symptom[];
  readonly wasInjected: boolean;
  /** The workload failed before the operator had a chance to recover. */
  readonly isInconclusive: boolean;
  /** How long the cluster had been quiet at the end. */
  readonly waitedMs: number;
  /** The longest quiet time after which the cluster changed again. */
  readonly longestSilenceMs: number;
  readonly startup: Startup;
  readonly operatorLog: string;
  readonly workloadLog: string;
}

const POLL_MS = 20;
const EXITS_MAX = 3;
/** A fault that lasts ends this long after the cluster's last change, plus the operator's and the workload's usual pauses. */
const HOLD_MS = 400;
const HOLD_MS_MAX = 15_000;
const now = () => realClock.monotonic();

export async function runTrial(options: TrialOptions): Promise<Trial> {
  const { subject, observer, sandbox, ignores, pace, baseline, fault, signal } = options;
  await observer.begin();
  const initial = observer.objects();
  const operator = new Operator(subject.operator, options.startup);
  let workload: Program | undefined;
  let isWorkloadPaused = false;
  const injector = new Injector(fault, observer, new Names(baseline?.naming ?? NO_NAMING), () => {
    // Requests would fail at the operator's webhooks, which is no bug of the operator.
    if (fault?.type !== 'downtime' && hasBlockingWebhook({ final: observer.objects() })) {
      workload?.signal('SIGSTOP');
      isWorkloadPaused = true;
    }
    operator.kill();
  });
  injector.onRead = (type) => operator.onRequest(type);

  let [activeMs, longestSilenceMs] = [now(), 0];
  let lastChange: Change | undefined;
  const touch = () => void (activeMs = now());
  const silenceMs = () => now() - Math.max(activeMs, operator.newsMs, injector.slowEventMs);
  observer.onChange = (change) => {
    injector.onChange(change);
    if (!isActivity(change, ignores, pace)) return;
    longestSilenceMs = Math.max(longestSilenceMs, silenceMs());
    lastChange = change;
    touch();
  };

  await using stack = new AsyncDisposableStack();
  const proxy = stack.use(await startProxy(options.upstream, injector));
  stack.defer(() => injector.release());
  stack.use(operator);
  await writeFile(sandbox.operator.KUBECONFIG, proxy.kubeconfig, { mode: 0o600 });

  const failures: Symptom[] = [];
  const workloadMs: [number, number] = [Infinity, Infinity];
  let [exitCount, recoveredMs, releasedMs, heldSinceMs] = [0, Infinity, Infinity, Infinity];
  let [startup, checkLog] = [operator.startup, ''];

  /** Restarts the operator as a kubelet would, and ends a lasting fault when there is nothing left to miss. */
  async function supervise(): Promise<void> {
    const { exited } = operator;
    if (exited !== undefined) {
      // It is normal to exit on an error during startup, and to leave the retry to the kubelet.
      const isExcused = exitCount++ === 0 && injector.startMs < workloadMs[0] && injector.hasSeenError;
      if (!isExcused) fail('operator-exited', `The operator ${exited.end?.text}.`, exited);
    }
    const isAway = fault?.type === 'downtime' && injector.phase === 'active';
    if (operator.isDown && !isAway && !isHopeless()) {
      await operator[Symbol.asyncDispose]();
      await proxy.drain();
      await injector.removeLocks();
      operator.start(sandbox.operator);
    }
    if (workload?.end !== undefined && workloadMs[1] === Infinity) workloadMs[1] = activeMs = now();
    if (isWorkloadPaused && operator.isReady) {
      workload?.signal('SIGCONT');
      isWorkloadPaused = false;
      touch();
    }
    if (injector.untilMs < now() && silenceMs() > HOLD_MS) injector.startOldView();
    if (injector.phase === 'active' && (isAway || operator.isReady)) {
      heldSinceMs = Math.min(heldSinceMs, now());
      const isOverwritten = injector.untilMs < now() || workload?.end !== undefined;
      const holdMs = HOLD_MS + (isAway ? 0 : pace.reactionMs) + (isOverwritten ? 0 : 1.25 * pace.pauseMs);
      if (silenceMs() > holdMs || now() - heldSinceMs > HOLD_MS_MAX) {
        injector.release();
        releasedMs = activeMs = now();
      }
    }
    if (injector.phase === 'over' && operator.isReady) recoveredMs = Math.min(recoveredMs, now());
  }

  function fail(type: Symptom['type'], message: string, program?: Program): void {
    const lines = program?.lastLines(40).split('\n') ?? [];
    const line = (
      lines.find((each) => /^(panic|fatal error|\w*Error):/.test(each)) ??
      lines.at(-1) ??
      ''
    ).trim();
    if (!failures.some((known) => known.type === type))
      failures.push({
        type,
        message: line === '' ? message : `${message} Its output: ${line.slice(0, 200)}`,
      });
  }

  const isHopeless = () => exitCount >= (fault === undefined ? 1 : EXITS_MAX);
  const isCalm = (ms: number) => injector.phase !== 'active' && operator.isReady && silenceMs() >= ms;
  const patienceMs = () =>
    options.patienceMs({
      hasSeenError: injector.hasSeenError,
      userAgent: injector.userAgent,
      isWorkloadRunning: workload?.end === undefined,
    });

  /** Returns false if the time has run out. */
  async function waitUntil(isDone: () => boolean, limitMs: number): Promise<boolean> {
    for (const untilMs = now() + limitMs; now() < untilMs; await realClock.sleep(POLL_MS, signal)) {
      await supervise();
      if (isHopeless() || isDone()) return true;
    }
    return false;
  }

  const snapshot = (): Run => ({
    changes: [...observer.changes],
    writes: [...injector.writes],
    initial,
    final: observer.objects(),
    reads: injector.reads,
    workloadMs,
    // The operator needs a moment to work through the events that it has missed.
    staleMs: fault?.type === 'old-view' ? [injector.startMs, releasedMs + HOLD_MS] : undefined,
  });

  let compared = { changeCount: -1, symptoms: [] as Symptom[] };
  function differences(): Symptom[] {
    const changeCount = observer.changes.length;
    if (baseline !== undefined && compared.changeCount !== changeCount)
      compared = {
        changeCount,
        symptoms: compare(baseline, snapshot()).filter((one) => !options.lateKeys?.has(keyOfSymptom(one))),
      };
    return compared.symptoms;
  }

  const lacksWrites = () => writeCount({ writes: injector.writes, workloadMs }) < (options.writesMin ?? 0);

  /** A cluster that looks right is settled sooner than one that does not, which may still recover. */
  async function settle(isWrong = () => differences().length > 0 || lacksWrites()): Promise<void> {
    const isSettled = () => isCalm(options.quietMs) && (!isWrong() || isCalm(patienceMs()));
    const startMs = now();
    const isRestless = () =>
      now() - startMs > options.settleMsMax + patienceMs() && silenceMs() < options.quietMs;
    if ((await waitUntil(() => isSettled() || isRestless(), options.timeoutMs)) && !isRestless()) return;
    if (!operator.isReady || lastChange === undefined)
      return fail('never-settles', 'The operator did not start again.');
    const [field] = lastChange.type === 'MODIFIED' ? relevantFields(lastChange, ignores) : [];
    const object = new Names(baseline?.naming ?? NO_NAMING).idOf(lastChange.object);
    fail(
      'never-settles',
      `The cluster never settles: ${field === undefined ? '' : `${field} of `}${object} keeps changing.`,
    );
  }

  async function passesCheck(command: string): Promise<Program | undefined> {
    await using check = Program.shell(command, sandbox.direct);
    await waitUntil(() => check.end !== undefined, options.timeoutMs);
    checkLog = check.output;
    return check.end?.isSuccess === true ? undefined : check;
  }

  const finish = (run: Run, symptoms: readonly Symptom[]): Trial => ({
    run,
    symptoms: [
      ...failures.filter(({ type }) => type === 'operator-exited'),
      ...symptoms,
      ...failures.filter(({ type }) => type !== 'operator-exited'),
    ],
    wasInjected: injector.phase !== 'armed',
    isInconclusive:
      workload?.end?.isSuccess === false &&
      injector.startMs < workloadMs[1] &&
      workloadMs[1] < recoveredMs &&
      exitCount === 0,
    waitedMs: silenceMs(),
    longestSilenceMs,
    startup,
    operatorLog: operator.log,
    workloadLog: (workload?.output ?? '') + checkLog,
  });

  // 1. The operator starts.
  if (!(await waitUntil(() => operator.isReady, options.timeoutMs)))
    fail(
      'never-settles',
      `The operator sent no request within ${durationText(options.timeoutMs)}. Does it use $KUBECONFIG?`,
    );
  if (!operator.isReady) return finish(snapshot(), []);
  startup = operator.startup;

  // 2. The workload runs. One that waits for something that never comes is stopped.
  const script = (workload = stack.use(Program.shell(subject.workload, sandbox.direct)));
  workloadMs[0] = activeMs = now();
  await waitUntil(
    () => script.end !== undefined || isCalm(2 * pace.pauseMs + patienceMs()),
    options.timeoutMs,
  );
  if (script.end?.isSuccess !== true) {
    if (!isHopeless())
      fail('workload-failed', `The workload ${script.end?.text ?? 'did not finish'}.`, script);
    const run = snapshot();
    return finish(run, baseline === undefined ? [] : compareUnfinished(baseline, run));
  }

  // 3. The cluster settles.
  await settle();
  if (fault?.type === 'old-view' && injector.phase === 'armed') {
    injector.startOldView();
    await settle();
  }
  const [run, symptoms] = [snapshot(), differences()];

  // 4. The check gets a second chance, because it may depend on something that the operator has not repaired yet.
  if (subject.check !== undefined && !isHopeless() && (await passesCheck(subject.check)) !== undefined) {
    if (fault !== undefined) await settle(() => true);
    const failed = await passesCheck(subject.check);
    if (failed !== undefined)
      fail('check-failed', `The check ${failed.end?.text ?? 'did not finish'}.`, failed);
  }
  return finish(run, symptoms);
}
