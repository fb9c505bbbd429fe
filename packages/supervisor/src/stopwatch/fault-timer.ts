import { type Clock, errorMessage } from '@kubelab/component-base';
import type { Member } from '@kubelab/inspect/members';
import { obstacle } from '@kubelab/inspect/obstacle';
import { advance, GIVE_UP_MS, startStopwatch, type Stopwatch, type Timing } from '@kubelab/inspect/stopwatch';
import { ANNOUNCEMENT_MS } from '@kubelab/lab/fault-log';
import type { Look } from './observe.ts';

export interface TimerDeps {
  readonly clock: Clock;
  members(): Promise<readonly Member[]>;
  observe(member: Member, signal: AbortSignal): Look;
  /** Called when `isReady` or the timing has changed, and regularly while the stopwatch runs. */
  onChange(): void;
}

const TICK_MS = 40;
/**
 * Each step examines every pod, so a stopwatch that runs for long, or in a large cluster, is less precise.
 */
const SLOW = { afterMs: 30_000, podCount: 3000, tickMs: 250 };
/** Reading the members starts a process in a container lab, so it is done less often. */
const MEMBERS_MS = 500;
/**
 * A member may still look healthy for this long after the operation, as a static pod that is being stopped
 * does.
 */
const TAKES_EFFECT_MS = 3000;

/**
 * STOPWATCH-2: times the recovery from one fault. The dashboard and `--watch` only show the result, so they
 * agree.
 *
 * The timer first reads the state before the fault and becomes ready. It has a timing only after `confirm`.
 */
export class FaultTimer {
  readonly id: string;
  readonly member: string;
  readonly #what: string;
  readonly #deps: TimerDeps;
  readonly #stop = new AbortController();
  #startMs: number;
  #confirmedMs: number | undefined;
  #members: readonly Member[] = [];
  #wasHarmed = false;
  #watch: Stopwatch | undefined;
  #readError: string | undefined;
  #end: { readonly elapsedMs: number; readonly note: string | undefined } | undefined;
  /** Whether the fault may be injected now. */
  isReady = false;

  /** `happenedMs` is the monotonic time of a fault that was not announced. */
  constructor(deps: TimerDeps, fault: { id: string; member: string; what: string; happenedMs?: number }) {
    [this.#deps, this.id, this.member, this.#what] = [deps, fault.id, fault.member, fault.what];
    this.#startMs = fault.happenedMs ?? deps.clock.monotonic();
    if (fault.happenedMs !== undefined) [this.isReady, this.#confirmedMs] = [true, this.#startMs];
    this.#run().catch((error: unknown) => this.stop(`The stopwatch failed: ${errorMessage(error)}`));
  }

  get isConfirmed(): boolean {
    return this.#confirmedMs !== undefined;
  }

  get isOver(): boolean {
    return this.#end !== undefined;
  }

  get timing(): Timing | undefined {
    if (!this.isConfirmed) return undefined;
    const { id, member, isOver } = this;
    const { stages = [], imageWait, gracePeriod } = this.#watch ?? {};
    const hindrance =
      obstacle(this.#members, member) ??
      (this.#readError && `The cluster cannot be read: ${this.#readError}`);
    return {
      id,
      member,
      what: this.#what,
      stages,
      isOver,
      gracePeriod,
      ...(this.#end ?? { elapsedMs: this.#elapsedMs(), note: hindrance, imageWait }),
    };
  }

  /** Reports that the fault has been injected. */
  confirm(): void {
    this.#becomeReady();
    this.#confirmedMs ??= this.#deps.clock.monotonic();
    this.#deps.onChange();
  }

  /** `note` says why the stopwatch stops before the last stage. */
  stop(note?: string): void {
    if (this.isOver) return;
    this.#end = { elapsedMs: this.#elapsedMs(), note };
    this.isReady = true;
    this.#stop.abort();
    this.#deps.onChange();
  }

  #elapsedMs(): number {
    return this.#deps.clock.monotonic() - this.#startMs;
  }

  async #run(): Promise<void> {
    const { clock } = this.#deps;
    this.#members = await this.#deps.members();
    const member = this.#members.find(({ name }) => name === this.member);
    if (member === undefined) return this.stop(`The lab has no member ${this.member}.`);

    const look = this.#deps.observe(member, this.#stop.signal);
    this.#followMembers().catch((error: unknown) =>
      this.stop(`The stopwatch failed: ${errorMessage(error)}`),
    );
    while (!this.isOver) {
      await this.#step(look, member);
      const isSlow =
        this.#elapsedMs() > SLOW.afterMs || (this.#watch?.memory.earlier.size ?? 0) > SLOW.podCount;
      await clock.sleep(isSlow ? SLOW.tickMs : TICK_MS, this.#stop.signal);
    }
  }

  async #step(look: Look, { name, kind }: Member): Promise<void> {
    const state = await look(this.#members, this.isReady).catch((error: unknown) => {
      // The timing shows the error, and the next step tries again.
      this.#readError = errorMessage(error);
      return undefined;
    });
    if (this.isOver) return;
    if (state === undefined) {
      // Without a working API server or etcd, there is nothing to wait for.
      if (this.#readError !== undefined || obstacle(this.#members, '') !== undefined) this.#becomeReady();
      return;
    }

    this.#readError = undefined;
    const before = this.#watch;
    const isLate = before === undefined && (this.isReady || this.#elapsedMs() > ANNOUNCEMENT_MS);
    this.#becomeReady();
    const started =
      before ??
      startStopwatch({ member: name, what: this.#what, isNode: kind === 'node' }, state, this.#startMs);
    const watch = advance(started, state, this.#deps.clock.monotonic());

    // The first stage follows from the time alone, and etcd does not tell who its previous leader was.
    const isMissed = watch.stages.some(
      ({ id, tookMs, isSkipped }) =>
        (tookMs !== undefined && id !== 'silent') || (kind === 'etcd' && isSkipped),
    );
    if (isLate && isMissed)
      return this.stop('The state before the fault is not known, so the recovery was not timed.');
    this.#watch = watch;
    if (watch.isOver) this.stop();
    else if (watch !== before) this.#deps.onChange();
  }

  /** The fault is injected now, or was injected when its command gave up waiting. */
  #becomeReady(): void {
    if (this.isReady) return;
    this.#startMs += Math.min(this.#elapsedMs(), ANNOUNCEMENT_MS);
    this.isReady = true;
    this.#deps.onChange();
  }

  async #followMembers(): Promise<void> {
    const { clock } = this.#deps;
    while (!this.isOver) {
      const [askedMs, confirmedMs] = [clock.monotonic(), this.#confirmedMs];
      this.#members = await this.#deps.members();
      const member = this.#members.find(({ name }) => name === this.member);
      const isHealthy = member?.state === 'running' && !member.isCut;
      this.#wasHarmed ||= !isHealthy;

      const isDue = confirmedMs !== undefined && (this.#wasHarmed || askedMs - confirmedMs > TAKES_EFFECT_MS);
      if (member === undefined) this.stop(`${this.member} was removed.`);
      else if (isHealthy && isDue) this.undo();
      else if (this.#elapsedMs() > GIVE_UP_MS) this.stop('The stopwatch gave up after ten minutes.');
      else this.#deps.onChange();
      await clock.sleep(MEMBERS_MS, this.#stop.signal);
    }
  }

  /** Reports that the member works again. */
  undo(): void {
    this.stop(`${this.member} is back, so the stopwatch has stopped.`);
  }
}
