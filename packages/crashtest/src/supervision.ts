/** Runs the operator and the workload during a trial, and notices when the cluster is quiet. */
import { writeFile } from 'node:fs/promises';
import type { ClientConfig } from '@kubelab/client';
import { realClock } from '@kubelab/component-base';
import type { Baseline } from './core/checks.ts';
import type { Fault } from './core/faults/index.ts';
import type { Ignores } from './core/fields.ts';
import { OUTPUT } from './core/findings.ts';
import { Names, NO_NAMING } from './core/names.ts';
import { isActivity, type Pace } from './core/pace.ts';
import type { Subject } from './core/replay-file.ts';
import { type Change, hasBlockingWebhook, noTime } from './core/run.ts';
import type { Symptom } from './core/symptom.ts';
import { Injector } from './injector.ts';
import type { Observer } from './observer.ts';
import { Operator, type Startup } from './operator.ts';
import type { OperatorPod } from './operator-pod.ts';
import { Program } from './program.ts';
import { type Proxy, startProxy } from './proxy.ts';
import type { Sandbox } from './sandbox.ts';

export interface SupervisionOptions {
  readonly subject: Subject;
  readonly upstream: ClientConfig;
  readonly observer: Observer;
  readonly sandbox: Sandbox;
  readonly pod?: OperatorPod | undefined;
  readonly ignores: Ignores;
  readonly pace: Pace;
  readonly startup: Startup | undefined;
  /** In a run without faults, both `baseline` and `fault` are absent. */
  readonly baseline?: Baseline;
  readonly fault?: Fault;
  readonly signal: AbortSignal;
}

const POLL_MS = 20;
const EXITS_MAX = 3;
/**
 * How long the cluster must be idle before an active fault is released. The operator's and the workload's
 * usual pauses are added to this.
 */
const HOLD_MS = 400;
const HOLD_MS_MAX = 15_000;
const now = () => realClock.monotonic();

export class Supervision implements AsyncDisposable {
  readonly operator: Operator;
  readonly injector: Injector;
  /** The recorded failures, at most one per symptom type. */
  readonly failures: Symptom[] = [];
  workload: Program | undefined;
  /** When the workload started and ended. */
  readonly workloadMs: [number, number] = [Infinity, Infinity];
  /** The last change that counted as activity. */
  lastChange: Change | undefined;
  /**
   * The longest pause between two changes that count as activity. It does not include time spent waiting for
   * the workload, the fault or a restart.
   */
  longestSilenceMs = 0;
  readonly split = noTime();

  readonly #options: SupervisionOptions;
  readonly #stack = new AsyncDisposableStack();
  #proxy: Proxy | undefined;
  #isWorkloadPaused = false;
  #exitCount = 0;
  /** The number of writes before the operator's last start. */
  #earlierWrites = 0;
  #activeMs = now();
  #polledMs = now();
  /**
   * Three timestamps for the active fault: when it took effect, when it was released, and when the operator
   * was ready again.
   */
  readonly #faultMs = { held: Infinity, released: Infinity, recovered: Infinity };

  constructor(options: SupervisionOptions) {
    const { subject, observer, baseline, fault } = options;
    this.#options = options;
    this.operator = new Operator(subject.operator, options.startup, options.pod);
    this.injector = new Injector(fault, observer, new Names(baseline?.naming ?? NO_NAMING), () =>
      this.#kill(),
    );
    this.injector.onRead = (type) => this.operator.onRequest(type);
    this.injector.onForbidden = (request) => options.pod?.onForbidden(request);
    observer.onChange = (change) => this.#onChange(change);
  }

  /**
   * Starts the proxy and writes the operator's kubeconfig. The operator itself is started by the first call
   * of `waitUntil`.
   */
  async startProxy(): Promise<void> {
    const { upstream, sandbox } = this.#options;
    this.#proxy = this.#stack.use(await startProxy(upstream, this.injector));
    this.#stack.defer(() => this.injector.release());
    this.#stack.use(this.operator);
    await writeFile(sandbox.operator.KUBECONFIG, this.#proxy.kubeconfig, { mode: 0o600 });
    await this.#options.pod?.begin(this.#proxy);
  }

  async stopOperator(): Promise<void> {
    await this.operator[Symbol.asyncDispose]();
    await this.#proxy?.drain();
    await this.injector.removeLocks();
  }

  startWorkload(): Program {
    const { subject, sandbox } = this.#options;
    this.workload = this.#stack.use(Program.shell(subject.workload, sandbox.direct));
    this.workloadMs[0] = this.#activeMs = now();
    return this.workload;
  }

  /**
   * Supervises the programs until the condition holds or the operator has exited too often. Returns false on
   * a timeout.
   */
  async waitUntil(isDone: () => boolean, limitMs: number): Promise<boolean> {
    for (
      const untilMs = now() + limitMs;
      now() < untilMs;
      await realClock.sleep(POLL_MS, this.#options.signal)
    ) {
      this.#countTime();
      await this.#superviseOperator();
      await this.#options.pod?.sync();
      this.#superviseWorkload();
      this.#superviseFault();
      if (this.hasGivenUp || isDone()) return true;
    }
    return false;
  }

  /** Records a failure, with the most relevant line of the program's output. */
  fail(type: Symptom['type'], message: string, program?: Program): void {
    if (this.failures.some((known) => known.type === type)) return;
    const lines = program?.lastLines(40).split('\n') ?? [];
    const errorLine = lines.find((each) => /^(panic|fatal error|\w*Error):/.test(each));
    const line = (errorLine ?? lines.at(-1) ?? '').trim();
    this.failures.push({
      type,
      message: line === '' ? message : `${message}${OUTPUT}${line.slice(0, 200)}`,
    });
  }

  get hasGivenUp(): boolean {
    return this.#exitCount >= (this.#options.fault === undefined ? 1 : EXITS_MAX);
  }

  get silenceMs(): number {
    return now() - Math.max(this.#activeMs, this.operator.lastActivityMs, this.injector.slowEventMs);
  }

  /**
   * How long the cluster can be idle because of a normal pause in the workload. It is 0 once the workload has
   * ended.
   */
  get usualPauseMs(): number {
    return this.workload?.end === undefined ? 2 * this.#options.pace.pauseMs : 0;
  }

  /** Reports whether the operator is ready, no fault is active, and nothing has changed for `ms`. */
  isQuietFor(ms: number): boolean {
    return this.injector.phase !== 'active' && this.operator.isReady && this.silenceMs >= ms;
  }

  /** Reports whether the workload failed before the operator had a chance to recover. */
  get isInconclusive(): boolean {
    const [, endMs] = this.workloadMs;
    const endedDuringFault = this.injector.startMs < endMs && endMs < this.#faultMs.recovered;
    return this.workload?.end?.isSuccess === false && endedDuringFault && this.#exitCount === 0;
  }

  /**
   * Returns the period during which the operator still saw deleted objects. It extends slightly past the end
   * of the fault, because the operator needs time to process the events that it missed.
   */
  get staleMs(): [number, number] | undefined {
    const { hooks, startMs } = this.injector;
    return hooks.showsDeletedObjects ? [startMs, this.#faultMs.released + HOLD_MS] : undefined;
  }

  /** When the fault was released. */
  get releasedMs(): number {
    return this.#faultMs.released;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  get #isKeptDown(): boolean {
    return this.injector.hooks.keepsOperatorDown === true && this.injector.phase === 'active';
  }

  #countTime(): void {
    const isHeld = this.injector.phase === 'active';
    const isStarting = !this.operator.isReady && !this.#isKeptDown;
    const running = this.workload?.end === undefined ? 'workload' : 'settling';
    this.split[isStarting ? 'operatorStart' : isHeld ? 'fault' : running] += now() - this.#polledMs;
    this.#polledMs = now();
  }

  #kill(): void {
    // Pause the workload while the operator is down. Its requests would otherwise fail at the operator's
    // webhooks, which is not a bug in the operator.
    if (!this.injector.hooks.keepsOperatorDown && hasBlockingWebhook(this.#options.observer.objects())) {
      this.workload?.signal('SIGSTOP');
      this.#isWorkloadPaused = true;
    }
    this.operator.kill();
  }

  #onChange(change: Change): void {
    this.injector.onChange(change);
    if (!isActivity(change, this.#options.ignores, this.#options.pace)) return;
    if (this.isQuietFor(0))
      this.longestSilenceMs = Math.max(this.longestSilenceMs, this.silenceMs - this.usualPauseMs);
    this.lastChange = change;
    this.#activeMs = now();
  }

  /** Restarts the operator as a kubelet would. */
  async #superviseOperator(): Promise<void> {
    const { operator, injector } = this;
    const { exited } = operator;
    // Do not count a clean exit during startup as a failure. Some operators exit on purpose after creating a
    // certificate, so that their next start finds it.
    const asksForRestart =
      exited?.end?.isSuccess === true &&
      this.workload === undefined &&
      injector.writes.length > this.#earlierWrites;
    if (exited !== undefined && !asksForRestart) {
      // It is normal for an operator to exit on an error during startup and rely on the kubelet to restart
      // it.
      const isExcused =
        this.#exitCount++ === 0 && injector.startMs < this.workloadMs[0] && injector.hasSeenError;
      if (!isExcused) this.fail('operator-exited', `The operator ${exited.end?.text}.`, exited);
    }
    if (!operator.isDown || this.#isKeptDown || this.hasGivenUp) return;
    await this.stopOperator();
    this.#earlierWrites = injector.writes.length;
    await operator.start(this.#options.sandbox.operator);
  }

  #superviseWorkload(): void {
    const { workload, workloadMs } = this;
    if (workload?.end !== undefined && workloadMs[1] === Infinity) workloadMs[1] = this.#activeMs = now();
    if (!this.#isWorkloadPaused || !this.operator.isReady) return;
    workload?.signal('SIGCONT');
    this.#isWorkloadPaused = false;
    this.#activeMs = now();
  }

  /**
   * Ends an active fault once the cluster has gone quiet, because there are then no more changes that the
   * fault could hide from the operator.
   */
  #superviseFault(): void {
    const { operator, injector } = this;
    const { reactionMs, pauseMs } = this.#options.pace;
    const times = this.#faultMs;
    if (injector.untilMs < now() && this.silenceMs > HOLD_MS) injector.onQuiet();
    if (injector.phase === 'active' && (this.#isKeptDown || operator.isReady)) {
      times.held = Math.min(times.held, now());
      const isOverwritten = injector.untilMs < now() || this.workload?.end !== undefined;
      const holdMs = HOLD_MS + (this.#isKeptDown ? 0 : reactionMs) + (isOverwritten ? 0 : 1.25 * pauseMs);
      if (this.silenceMs > holdMs || now() - times.held > HOLD_MS_MAX) {
        injector.release();
        times.released = this.#activeMs = now();
      }
    }
    if (injector.phase === 'over' && operator.isReady) times.recovered = Math.min(times.recovered, now());
  }
}
