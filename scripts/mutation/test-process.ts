/** Starts a worker when one is needed, gives it runs, and kills it if a test hangs. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { activeMs, cpuMs } from './active-time.ts';
import type { Report, Run } from './worker.ts';

const WORKER = join(import.meta.dirname, 'worker.ts');
/** The time limit for loading a file and for its hooks. */
const SETUP_MS_MAX = 20_000;

export interface Outcome {
  /** The tests that ran to their end, whether or not they passed. */
  readonly ended: { readonly test: string; readonly ms: number; readonly reached: number[] }[];
  /** The tests that failed. Undefined stands for a failure outside the tests. */
  readonly failed: (string | undefined)[];
  /** Set if a test exceeded its time limit, to what the process was doing then. */
  timeout?: 'computing' | 'waiting';
  totalMs: number;
  /** The mutants that were reached outside the tests. */
  reached: number[];
}

export class TestProcess {
  readonly #sourcesPath: string;
  #child: ChildProcess | undefined;

  constructor(sourcesPath: string) {
    this.#sourcesPath = sourcesPath;
  }

  async run(run: Run, limitMsOf: (test: string) => number): Promise<Outcome> {
    const child = (this.#child ??= fork(WORKER, [this.#sourcesPath], {
      execArgv: [`--test-reporter=${WORKER}`, '--max-old-space-size=1024'],
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      detached: true,
    }).on('exit', () => child === this.#child && this.stop()));
    const nowMs = () => activeMs(child.pid ?? 0);
    const outcome: Outcome = { ended: [], failed: [], totalMs: 0, reached: [] };
    const done = Promise.withResolvers<void>();
    let current: string | undefined;
    const startMs = nowMs();
    let since = { ms: startMs, cpuMs: cpuMs(child.pid ?? 0) };
    let deadlineMs = startMs + SETUP_MS_MAX;

    const onReport = (report: Report) => {
      if (report.type === 'fail') outcome.failed.push(report.test);
      else if (report.type === 'done') {
        outcome.reached = report.reached;
        if (child === this.#child) outcome.totalMs = nowMs() - startMs;
        done.resolve();
      } else if (child === this.#child) {
        if (report.type === 'end') outcome.ended.push(report);
        current = report.type === 'start' ? report.test : undefined;
        since = { ms: nowMs(), cpuMs: cpuMs(child.pid ?? 0) };
        deadlineMs = since.ms + (current === undefined ? SETUP_MS_MAX : limitMsOf(current));
      }
    };
    const onExit = () => {
      outcome.failed.push(current);
      done.resolve();
    };
    const timer = setInterval(() => {
      if (child !== this.#child || nowMs() < deadlineMs) return;
      const isComputing = cpuMs(child.pid ?? 0) - since.cpuMs > 0.8 * (nowMs() - since.ms);
      if (outcome.failed.length === 0) outcome.timeout = isComputing ? 'computing' : 'waiting';
      this.stop();
    }, 100);

    child.on('message', onReport).on('exit', onExit);
    // Sending only fails if the worker has exited, which `onExit` reports.
    child.send(run, () => {});
    await done.promise;
    clearInterval(timer);
    child.off('message', onReport).off('exit', onExit);
    return outcome;
  }

  /** Kills the worker and the processes that its tests have started. The next run starts a new one. */
  stop(): void {
    const pid = this.#child?.pid;
    this.#child = undefined;
    try {
      if (pid !== undefined) process.kill(-pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }

  [Symbol.dispose](): void {
    this.stop();
  }
}
