import { counter, gauge, histogram, type Metrics, type Series, SERIES_MAX } from '@kubelab/component-base';
import type { Level, RequestRecord } from './level.ts';

const FLOW = ['priority_level', 'flow_schema'] as const;
const BUCKETS = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30];
const DISPATCHED = counter(
  'apiserver_flowcontrol_dispatched_requests_total',
  'Requests that got a seat.',
  FLOW,
);
const REJECTED = counter(
  'apiserver_flowcontrol_rejected_requests_total',
  'Requests that were rejected with 429.',
  [...FLOW, 'reason'],
);
const WAITED = histogram(
  'apiserver_flowcontrol_request_wait_duration_seconds',
  'Time that requests waited for a seat.',
  [...FLOW, 'execute'],
  BUCKETS,
);
const EXECUTED = histogram(
  'apiserver_flowcontrol_request_execution_seconds',
  'Time that requests ran after they got a seat.',
  [...FLOW, 'type'],
  BUCKETS,
);
const EXECUTING = gauge(
  'apiserver_flowcontrol_current_executing_requests',
  'Requests that have left their queue and are not finished.',
  FLOW,
);
const EXECUTING_SEATS = gauge('apiserver_flowcontrol_current_executing_seats', 'Seats in use.', FLOW);
const QUEUED = gauge(
  'apiserver_flowcontrol_current_inqueue_requests',
  'Requests that wait for a seat.',
  FLOW,
);
const QUEUED_SEATS = gauge(
  'apiserver_flowcontrol_current_inqueue_seats',
  'Seats that the waiting requests need.',
  FLOW,
);
const NOMINAL = gauge(
  'apiserver_flowcontrol_nominal_limit_seats',
  'Seats that are reserved for a priority level.',
  ['priority_level'],
);
const IN_FLIGHT = gauge('apiserver_current_inflight_requests', 'Requests under way.', ['request_kind']);

interface Limiter {
  readonly levels: readonly Level[];
  readonly readOnly: number;
  readonly mutating: number;
}

type FlowSeries = Readonly<Record<'dispatched' | 'waited' | 'executed', Series>>;

/** The metrics of API Priority and Fairness. */
export class FlowMetrics {
  readonly #metrics: Metrics;
  /** The series of each level by FlowSchema. They are kept, because every request updates them. */
  readonly #series = new WeakMap<Level, Map<string, FlowSeries>>();

  constructor(metrics: Metrics, limiter: Limiter) {
    this.#metrics = metrics;
    metrics.declare(REJECTED);
    metrics.onScrape((scrape) => this.#collect(scrape, limiter));
  }

  /** Records a request that has held its seat until `nowMs`. */
  ended(level: Level, { schema, startedMs = 0 }: RequestRecord, nowMs: number): void {
    this.#seriesOf(level, schema).executed.observe((nowMs - startedMs) / 1000);
  }

  started(level: Level, { schema }: RequestRecord, queuedMs: number): void {
    const { dispatched, waited } = this.#seriesOf(level, schema);
    dispatched.value++;
    waited.observe(queuedMs / 1000);
  }

  rejected({ name }: Level, { schema, arrivedMs }: RequestRecord, reason: string, nowMs: number): void {
    const labels = { priority_level: name, flow_schema: schema };
    this.#metrics.add(REJECTED, { ...labels, reason });
    this.#metrics.observe(WAITED, { ...labels, execute: false }, (nowMs - arrivedMs) / 1000);
  }

  /** Records a request that was not allowed to wait for another program. */
  rejectedWhileRunning({ name }: Level, { schema }: RequestRecord): void {
    this.#metrics.add(REJECTED, { priority_level: name, flow_schema: schema, reason: 'concurrency-limit' });
  }

  #seriesOf(level: Level, schema: string): FlowSeries {
    const all = this.#series.getOrInsertComputed(level, () => new Map());
    const known = all.get(schema);
    if (known !== undefined) return known;
    const labels = { priority_level: level.name, flow_schema: schema };
    const series = {
      dispatched: this.#metrics.series(DISPATCHED, labels),
      waited: this.#metrics.series(WAITED, { ...labels, execute: true }),
      executed: this.#metrics.series(EXECUTED, { ...labels, type: 'regular' }),
    };
    if (all.size < SERIES_MAX) all.set(schema, series);
    return series;
  }

  #collect(scrape: Metrics, { levels, readOnly, mutating }: Limiter): void {
    scrape.set(IN_FLIGHT, { request_kind: 'readOnly' }, readOnly);
    scrape.set(IN_FLIGHT, { request_kind: 'mutating' }, mutating);
    for (const level of levels) {
      const of = (schema: string) => ({ priority_level: level.name, flow_schema: schema });
      scrape.set(NOMINAL, of(''), level.nominal);
      for (const schema of this.#series.get(level)?.keys() ?? [])
        for (const metric of [EXECUTING, EXECUTING_SEATS, QUEUED, QUEUED_SEATS])
          scrape.series(metric, of(schema));
      for (const { schema, width } of level.executing) {
        scrape.add(EXECUTING, of(schema));
        scrape.add(EXECUTING_SEATS, of(schema), width);
      }
      for (const { request } of level.queues.flatMap(({ waiting }) => waiting)) {
        scrape.add(QUEUED, of(request.schema));
        scrape.add(QUEUED_SEATS, of(request.schema), request.width);
      }
    }
  }
}
