import type { Clock } from './clock.ts';
import { counter, exponentialBuckets, gauge, histogram, type Metrics, type Series } from './metrics.ts';

const BUCKETS = exponentialBuckets(1e-8, 10, 10);
const DEPTH = gauge('workqueue_depth', 'Keys that are waiting in the queue.', ['name']);
const ADDS = counter('workqueue_adds_total', 'Keys added to the queue, not counting duplicates.', ['name']);
const RETRIES = counter('workqueue_retries_total', 'Keys that were queued again after a failure.', ['name']);
const WAITED = histogram('workqueue_queue_duration_seconds', 'How long a key waited.', ['name'], BUCKETS);
const WORKED = histogram(
  'workqueue_work_duration_seconds',
  'How long processing a key took.',
  ['name'],
  BUCKETS,
);
const UNFINISHED = gauge('workqueue_unfinished_work_seconds', 'Time spent so far on the keys in progress.', [
  'name',
]);
const LONGEST = gauge(
  'workqueue_longest_running_processor_seconds',
  'Time spent so far on the oldest key in progress.',
  ['name'],
);

/** The `workqueue_*` metrics of one queue. */
export class QueueMetrics {
  addCount = 0;
  retryCount = 0;
  readonly #name: string;
  readonly #clock: Clock;
  readonly #waited: Series;
  readonly #worked: Series;
  /** The monotonic times at which keys were added, and at which their processing began. */
  readonly #waiting = new Map<string, number>();
  readonly #working = new Map<string, number>();

  constructor(name: string, metrics: Metrics, clock: Clock) {
    this.#name = name;
    this.#clock = clock;
    this.#waited = metrics.series(WAITED, { name });
    this.#worked = metrics.series(WORKED, { name });
    metrics.onScrape((scrape) => this.collect(scrape));
  }

  added(key: string): void {
    if (this.#waiting.has(key)) return;
    this.addCount++;
    this.#waiting.set(key, this.#clock.monotonic());
  }

  begun(key: string): void {
    const nowMs = this.#clock.monotonic();
    this.#waited.observe((nowMs - (this.#waiting.get(key) ?? nowMs)) / 1000);
    this.#waiting.delete(key);
    this.#working.set(key, nowMs);
  }

  done(key: string): void {
    const sinceMs = this.#working.get(key);
    if (sinceMs !== undefined) this.#worked.observe((this.#clock.monotonic() - sinceMs) / 1000);
    this.#working.delete(key);
  }

  collect(scrape: Metrics): void {
    const labels = { name: this.#name };
    const ages = [...this.#working.values()].map((sinceMs) => (this.#clock.monotonic() - sinceMs) / 1000);
    scrape.set(DEPTH, labels, this.#waiting.size);
    scrape.set(ADDS, labels, this.addCount);
    scrape.set(RETRIES, labels, this.retryCount);
    scrape.set(
      UNFINISHED,
      labels,
      ages.reduce((sum, age) => sum + age, 0),
    );
    scrape.set(LONGEST, labels, ages[0] ?? 0);
  }
}
