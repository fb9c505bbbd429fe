/** Starts and kills the operator's process, and detects when it is ready. */
import { realClock } from '@kubelab/component-base';
import type { OperatorPod } from './operator-pod.ts';
import { Program } from './program.ts';

/** What an operator does before the workload starts, learned from the first run. */
export interface Startup {
  readonly reads: readonly string[];
  readonly durationMs: number;
}

/** An operator counts as ready once this much time has passed since it last made a new type of request. */
const UNKNOWN_START_MS = 2000;
const KNOWN_START_MS = 100;

export class Operator implements AsyncDisposable {
  /** When the operator started, or when it last made a new type of request. */
  lastActivityMs = 0;
  readonly #words: readonly string[];
  readonly #startup: Startup | undefined;
  readonly #pod: OperatorPod | undefined;
  readonly #reads = new Set<string>();
  #program: Program | undefined;
  #earlierLog = '';
  #startMs = 0;
  #isKilled = false;
  #wasReady = false;

  constructor(words: readonly string[], startup: Startup | undefined, pod?: OperatorPod) {
    this.#words = words;
    this.#startup = startup;
    this.#pod = pod;
  }

  get log(): string {
    return this.#earlierLog + (this.#program?.output ?? '');
  }

  get isDown(): boolean {
    return this.#isKilled || this.#program === undefined || this.#program.end !== undefined;
  }

  /** Returns the operator's process if it has exited without being killed. */
  get exited(): Program | undefined {
    return this.#isKilled || this.#program?.end === undefined ? undefined : this.#program;
  }

  get startup(): Startup {
    return { reads: [...this.#reads], durationMs: this.lastActivityMs - this.#startMs };
  }

  get isReady(): boolean {
    if (this.isDown || this.#reads.size === 0) return false;
    const idleMs = realClock.monotonic() - this.lastActivityMs;
    const isComplete = this.#startup?.reads.every(
      (read) => !/^(watch|(cached-)?list) /.test(read) || this.#reads.has(read),
    );
    const waitMs = isComplete === true ? KNOWN_START_MS : UNKNOWN_START_MS + (this.#startup?.durationMs ?? 0);
    return (this.#wasReady ||= idleMs >= waitMs && this.#pod?.whyNotReady === undefined);
  }

  /**
   * Returns the reason why the operator's pod is not ready. Before the operator has sent its first request,
   * the result is always undefined.
   */
  get whyNotReady(): string | undefined {
    return this.#reads.size === 0 ? undefined : this.#pod?.whyNotReady;
  }

  async start(env: NodeJS.ProcessEnv): Promise<void> {
    const local = { words: this.#words, env };
    const launch = (await this.#pod?.launch(local)) ?? local;
    if (this.#program !== undefined)
      this.#earlierLog = `${this.log}\n--- crashtest: the operator ${this.#program.end?.text}, and is restarted ---\n`;
    this.#reads.clear();
    [this.#isKilled, this.#wasReady] = [false, false];
    this.#startMs = this.lastActivityMs = realClock.monotonic();
    this.#program = new Program(launch.words, launch.env);
  }

  onRequest(type: string): void {
    if (!this.#reads.has(type)) this.lastActivityMs = realClock.monotonic();
    this.#reads.add(type);
  }

  kill(): void {
    this.#isKilled = true;
    this.#program?.signal('SIGKILL');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kill();
    await this.#program?.[Symbol.asyncDispose]();
  }
}
