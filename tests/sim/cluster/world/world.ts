import { createHash } from 'node:crypto';
import { type Clock, must, type Random, seededRandom } from '@kubelab/component-base';
import { type ProcessRun, Timeline } from '../../world/timeline.ts';

export interface Run extends ProcessRun {
  readonly clock: Clock;
  readonly onExit: Set<() => void>;
}

/** Receives the lines of a replay. Details are heartbeats, Events and ordinary log lines. */
export type LineListener = (line: string, isDetail: boolean) => void;

/** What all parts of one simulated cluster share: time, randomness, the trace and the first failure. */
export class World {
  readonly timeline = new Timeline();
  readonly random: Random;
  /** The process of the simulation itself, which never fails. */
  readonly run: Run;
  readonly onLine: LineListener | undefined;
  /** The hash of all writes to etcd and their times, which identifies the run. */
  readonly hash = createHash('sha1');
  /** How often each fault, user action and rare path happened. */
  readonly counts: Record<string, number> = {};
  failure: Error | undefined;
  readonly #startMs: number;

  constructor(seed: number, onLine?: LineListener) {
    this.random = seededRandom(seed);
    this.onLine = onLine;
    // Start late in a minute, so that CronJobs become due during the faults.
    this.#startMs = this.between(35_000, 55_000);
    this.run = this.spawn('simulation');
  }

  get nowMs(): number {
    return this.timeline.nowMs;
  }

  spawn(node: string): Run {
    const run = { node, isAlive: true, pausedUntilMs: 0, onExit: new Set<() => void>() };
    return Object.assign(run, { clock: this.timeline.clockOf(run, this.#startMs) });
  }

  /** Like SIGKILL: the process gets no further event, and cleans nothing up. */
  kill(run: Run): void {
    if (!run.isAlive) return;
    run.isAlive = false;
    for (const listener of run.onExit) listener();
  }

  sleep(ms: number): Promise<void> {
    return this.run.clock.sleep(ms);
  }

  between(low: number, high: number): number {
    return low + this.random.float() * (high - low);
  }

  chance(probability: number): boolean {
    return this.random.float() < probability;
  }

  pick<T>(choices: readonly T[]): T {
    return must(choices[this.random.int(choices.length)]);
  }

  note(who: string, text: string, isDetail = false): void {
    this.onLine?.(`${(this.nowMs / 1000).toFixed(3).padStart(8)}  ${who.padEnd(20)}  ${text}`, isDetail);
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  /** Notes and counts a fault or a user action. */
  announce(who: 'FAULT' | 'USER', name: string, detail: string): void {
    this.count(name);
    this.note(who, `${name}: ${detail}`);
  }

  /** Ends the run. Checks call this instead of throwing, because a component could catch the error. */
  readonly fail = (error: unknown): void => {
    this.failure ??= error instanceof Error ? error : new Error(String(error));
  };
}
