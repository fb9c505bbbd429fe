/**
 * Prometheus metrics. `counter`, `gauge` and `histogram` describe a metric, and hold no state. The values are
 * in a `Metrics` registry, of which each member has its own. ADR 0068 explains why this is not prom-client.
 */

export const METRICS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** The maximum number of stored series of one metric. Further series are dropped, and counted. */
export const SERIES_MAX = 5000;

/** A native histogram has 2³ buckets for each doubling of the value. Bucket `i` ends at 2^(i/8). */
export const NATIVE_SCHEMA = 3;
/** A native histogram counts smaller values as zero. */
export const ZERO_THRESHOLD = 2 ** -128;

type MetricType = 'counter' | 'gauge' | 'histogram';

export interface Metric<Type extends MetricType = MetricType, Label extends string = string> {
  readonly type: Type;
  readonly name: string;
  readonly help: string;
  readonly labels: readonly Label[];
  /** The upper bounds of a histogram's buckets, in ascending order. */
  readonly buckets: readonly number[];
}

export type Labels<Label extends string = string> = Readonly<Record<Label, string | number | boolean>>;

const NONE: readonly never[] = [];

export function counter<const Label extends string = never>(
  name: string,
  help: string,
  labels: readonly Label[] = NONE,
): Metric<'counter', Label> {
  return { type: 'counter', name, help, labels, buckets: NONE };
}

export function gauge<const Label extends string = never>(
  name: string,
  help: string,
  labels: readonly Label[] = NONE,
): Metric<'gauge', Label> {
  return { type: 'gauge', name, help, labels, buckets: NONE };
}

export function histogram<const Label extends string>(
  name: string,
  help: string,
  labels: readonly Label[],
  buckets: readonly number[],
): Metric<'histogram', Label> {
  return { type: 'histogram', name, help, labels, buckets };
}

/**
 * Multiplies step by step, as Go's client does, so that the `le` labels have the same rounding as upstream's.
 */
export function exponentialBuckets(first: number, factor: number, count: number): number[] {
  const bounds = [first];
  for (let bound = first; bounds.length < count;) bounds.push((bound *= factor));
  return bounds;
}

/** The default buckets of Prometheus' client libraries, in seconds. */
export const DEFAULT_BUCKETS: readonly number[] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

const DROPPED = counter(
  'kubelab_metric_updates_dropped_total',
  'Updates that were dropped because the metric had reached its limit of 5,000 series.',
  ['metric'],
);

/** The value of a metric for one combination of labels. */
export class Series {
  /** The value of a counter or gauge, or the sum of a histogram's observations. */
  value = 0;
  /** When the value was measured, if that was before the scrape. */
  atMs: number | undefined = undefined;
  readonly #bounds: readonly number[];
  /** The observations in each bucket, not cumulative. The last bucket has those above the highest bound. */
  readonly counts: number[] | undefined;
  /** The observations in the buckets of the native histogram, by index. */
  native: Map<number, number> | undefined = undefined;

  constructor({ type, buckets }: Metric) {
    this.#bounds = buckets;
    this.counts = type === 'histogram' ? [0, ...buckets].fill(0) : undefined;
  }

  observe(value: number): void {
    const { counts } = this;
    if (counts === undefined) return;
    let at = 0;
    while (value > (this.#bounds[at] ?? Number.POSITIVE_INFINITY)) at++;
    counts[at] = (counts[at] ?? 0) + 1;
    this.value += value;

    if (value <= ZERO_THRESHOLD || !Number.isFinite(value)) return;
    const index = Math.ceil(Math.log2(value) * 2 ** NATIVE_SCHEMA);
    this.native ??= new Map();
    this.native.set(index, (this.native.get(index) ?? 0) + 1);
  }
}

/** The series of a metric, keyed by their label values. */
interface Family {
  readonly metric: Metric;
  readonly series: Map<string, Series>;
}

type Collector = (scrape: Metrics) => void | Promise<void>;

/** Separates the label values in a series' key. */
const SEPARATOR = '\0';

export class Metrics {
  readonly #families = new Map<string, Family>();
  readonly #collectors: Collector[] = [];
  #pages: Map<string, Metrics> | undefined;
  #seriesMax = SERIES_MAX;

  add<L extends string>(
    metric: Metric<'counter' | 'gauge', L>,
    labels: Labels<NoInfer<L>>,
    amount = 1,
  ): void {
    this.series(metric, labels).value += amount;
  }

  /** Sets a gauge, or a counter whose total is kept elsewhere. `atMs` is the time of the measurement. */
  set<L extends string>(
    metric: Metric<'counter' | 'gauge', L>,
    labels: Labels<NoInfer<L>>,
    value: number,
    atMs?: number,
  ): void {
    const series = this.series(metric, labels);
    series.value = value;
    series.atMs = atMs;
  }

  observe<L extends string>(metric: Metric<'histogram', L>, labels: Labels<NoInfer<L>>, value: number): void {
    this.series(metric, labels).observe(value);
  }

  /** Returns a series, which starts at zero. Code that runs very often can keep it, to save the lookup. */
  series<L extends string>(metric: Metric<MetricType, L>, labels: Labels<NoInfer<L>>): Series {
    const { series: all } = this.declare(metric);
    let key = '';
    for (const name of metric.labels) {
      const value = `${labels[name]}`;
      key += (value.includes(SEPARATOR) ? value.replaceAll(SEPARATOR, '\uFFFD') : value) + SEPARATOR;
    }
    const known = all.get(key);
    if (known !== undefined) return known;
    const series = new Series(metric);
    if (all.size < this.#seriesMax) all.set(key, series);
    else this.add(DROPPED, { metric: metric.name });
    return series;
  }

  /** Lists a metric in scrapes even while it has no series. */
  declare(metric: Metric): Family {
    return this.#families.getOrInsertComputed(metric.name, () => ({ metric, series: new Map() }));
  }

  /** Removes the series that have these labels, for example those of a deleted pod. */
  remove<L extends string>(metric: Metric<MetricType, L>, labels: Partial<Labels<NoInfer<L>>>): void {
    const all = this.#families.get(metric.name)?.series;
    const wanted = metric.labels.map((name) => labels[name]?.toString());
    for (const key of all?.keys() ?? [])
      if (key.split(SEPARATOR).every((value, at) => (wanted[at] ?? value) === value)) all?.delete(key);
  }

  /** Calls `collect` at each scrape. It sets values in a registry that lasts only for that scrape. */
  onScrape(collect: Collector): void {
    this.#collectors.push(collect);
  }

  /** Returns the part of the registry that is served at `/metrics/NAME` instead of `/metrics`. */
  page(name: string): Metrics {
    this.#pages ??= new Map();
    return this.#pages.getOrInsertComputed(name, () => new Metrics());
  }

  findPage(name: string): Metrics | undefined {
    return this.#pages?.get(name);
  }

  /** Returns the stored series with their labels. It does not run the functions of `onScrape`. */
  *stored(): Generator<{ metric: Metric; samples: [Record<string, string>, Series][] }> {
    for (const { metric, series } of this.#families.values()) {
      const labelsOf = (values: readonly string[]) =>
        Object.fromEntries(metric.labels.map((name, at) => [name, values[at] ?? '']));
      yield { metric, samples: [...series].map(([key, one]) => [labelsOf(key.split(SEPARATOR)), one]) };
    }
  }

  /** Returns a registry that has the stored series and those of `onScrape`. */
  async scrape(): Promise<Metrics> {
    const scrape = new Metrics();
    // These series describe things that exist now, so they cannot accumulate.
    scrape.#seriesMax = Number.POSITIVE_INFINITY;
    for (const collect of this.#collectors) await collect(scrape);
    for (const { metric, series } of this.#families.values()) {
      const merged = scrape.declare(metric).series;
      for (const [key, one] of series) merged.set(key, one);
    }
    return scrape;
  }

  /** Returns all metrics in Prometheus' text format. */
  async text(): Promise<string> {
    let text = '';
    for (const { metric, samples } of (await this.scrape()).stored()) {
      text += `# HELP ${metric.name} ${metric.help}\n# TYPE ${metric.name} ${metric.type}\n`;
      text += samples.map(([labels, series]) => seriesText(metric, labelsText(labels), series)).join('');
    }
    return text;
  }
}

function seriesText({ name, buckets }: Metric, labels: string, { value, atMs, counts }: Series): string {
  if (counts === undefined)
    return `${name}${labels} ${numberText(value)}${atMs === undefined ? '' : ` ${Math.round(atMs)}`}\n`;
  const start = `${name}_bucket${labels === '' ? '{' : `${labels.slice(0, -1)},`}le="`;
  let total = 0;
  const lines = counts.map((count, at) => `${start}${boundText(buckets[at])}"} ${(total += count)}\n`);
  return `${lines.join('')}${name}_sum${labels} ${numberText(value)}\n${name}_count${labels} ${total}\n`;
}

function numberText(value: number): string {
  return String(value)
    .replace(/^Infinity/, '+Inf')
    .replace('Infinity', 'Inf');
}

/** Formats a bound as Go does, because Prometheus 2 compares `le` as text. */
function boundText(bound: number | undefined): string {
  if (bound === undefined) return '+Inf';
  if (bound === 0 || (bound >= 1e-4 && bound < 1e6)) return String(bound);
  return bound
    .toExponential()
    .replace(/e([+-])(\d)$/, (_, sign: string, digit: string) => `e${sign}0${digit}`);
}

export function labelsText(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${value.replaceAll(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`,
  );
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}
