/**
 * Shows the progress of a crash test on stderr: a bar on a terminal, and otherwise one line for each trial.
 */
import { realClock } from '@kubelab/component-base';
import { durationText, faultText, type TrialResult } from '@kubelab/crashtest';
import { plainText } from '@kubelab/inspect/plain-text';

const BAR_WIDTH = 24;
const CLEAR_LINE = '\r\u001b[K';

export class Progress implements Disposable {
  readonly #total: number;
  readonly #jobs: number;
  readonly #deadlineMs: number;
  readonly #durations: number[] = [];
  readonly #timer = process.stderr.isTTY ? setInterval(() => this.#draw(), 1000) : undefined;
  findingCount = 0;
  #suspectCount = 0;

  constructor(total: number, jobs: number, deadlineMs: number) {
    this.#total = total;
    this.#jobs = jobs;
    this.#deadlineMs = deadlineMs;
    this.#draw();
  }

  add({ fault, result, finding = 0, durationMs }: TrialResult): void {
    this.#durations.push(durationMs);
    if (result === 'not-repeated') this.#suspectCount++;
    const verdict = finding > 0 ? `finding ${finding}` : result === 'not-repeated' ? 'suspected' : result;
    if (this.#timer === undefined)
      process.stderr.write(`[${this.#counts()}] ${verdict}: ${plainText(faultText(fault))}\n`);
    this.#draw();
  }

  tell(line: string): void {
    process.stderr.write(`${this.#timer === undefined ? '' : CLEAR_LINE}${plainText(line)}\n`);
    this.#draw();
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    if (this.#timer !== undefined) process.stderr.write(CLEAR_LINE);
  }

  /**
   * Formats the trial count and the estimated time left. The estimate uses the median duration, because
   * trials with findings take much longer.
   */
  #counts(): string {
    const done = this.#durations.length;
    const median = this.#durations.toSorted((a, b) => a - b)[Math.floor((done - 1) / 2)];
    if (median === undefined) return `0/${this.#total} trials`;
    const leftMs = Math.min(
      (median * (this.#total - done)) / this.#jobs,
      this.#deadlineMs - realClock.monotonic(),
    );
    return `${done}/${this.#total} trials, ${durationText(Math.max(0, leftMs))} left`;
  }

  #draw(): void {
    if (this.#timer === undefined) return;
    const bar = '█'
      .repeat((BAR_WIDTH * this.#durations.length) / Math.max(1, this.#total))
      .padEnd(BAR_WIDTH, '░');
    const line = `${bar} ${this.#counts()}, suspected: ${this.#suspectCount}, findings: ${this.findingCount}`;
    process.stderr.write(CLEAR_LINE + line.slice(0, (process.stderr.columns || 80) - 1));
  }
}
