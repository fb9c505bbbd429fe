import { internalErrorsMetric, metricsText } from '@kubelab/component-base';
import { Histogram } from './core/histogram.ts';
import type { RequestInfo } from './core/request-info.ts';

/** The upper bounds of the latency histogram's buckets, in seconds. */
const BUCKETS_SECONDS = [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

const SERIES_MAX = 5000;

/**
 * Counts and times requests, and writes the metrics in Prometheus' text format. Labels only come from served resources, never from raw
 * paths. Otherwise, requests for nonexistent names would create an unbounded number of series.
 */
export class RequestMetrics {
  readonly #isServed: (info: RequestInfo) => boolean;
  readonly #totals = new Map<string, number>();
  readonly #durations = new Map<string, Histogram>();
  readonly #gauges = new Map<
    string,
    { readonly help: string; readonly read: () => number | Readonly<Record<string, number>> }
  >();

  readonly #others: { text(): string }[] = [{ text: () => metricsText([internalErrorsMetric()]) }];

  constructor(isServed: (info: RequestInfo) => boolean) {
    this.#isServed = isServed;
  }

  observe(info: RequestInfo | undefined, code: number, durationMs: number): void {
    let labels = labelsOf(info);
    let withCode = `${labels},code="${code}"`;
    // Only check whether the resource is served if this label set has not been seen before.
    if (info?.isResource === true && !this.#totals.has(withCode) && !this.#isServed(info)) {
      labels = labelsOf({ ...info, isResource: false });
      withCode = `${labels},code="${code}"`;
    }
    if (this.#totals.size < SERIES_MAX || this.#totals.has(withCode)) {
      this.#totals.set(withCode, (this.#totals.get(withCode) ?? 0) + 1);
    }
    if (info?.verb === 'watch') return;
    let series = this.#durations.get(labels);
    if (series === undefined) {
      if (this.#durations.size >= SERIES_MAX) return;
      series = new Histogram(BUCKETS_SECONDS);
      this.#durations.set(labels, series);
    }
    series.observe(durationMs / 1000);
  }

  /** `read` is called at each scrape. If it returns a record, each entry becomes one sample, with the key as the sample's labels. */
  gauge(name: string, help: string, read: () => number | Readonly<Record<string, number>>): void {
    this.#gauges.set(name, { help, read });
  }

  /** Adds another metrics source, whose output must be in the Prometheus text format. */
  append(source: { text(): string }): void {
    this.#others.push(source);
  }

  text(): string {
    const lines = [
      '# HELP apiserver_request_total Requests by verb, resource, scope and code.',
      '# TYPE apiserver_request_total counter',
    ];
    for (const [labels, count] of this.#totals) lines.push(`apiserver_request_total{${labels}} ${count}`);
    const duration = 'apiserver_request_duration_seconds';
    lines.push(
      `# HELP ${duration} Request latency in seconds, excluding watches.`,
      `# TYPE ${duration} histogram`,
    );
    for (const [labels, series] of this.#durations) lines.push(series.text(duration, labels));
    for (const [name, { help, read }] of this.#gauges) {
      lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} gauge`);
      const value = read();
      if (typeof value === 'number') lines.push(`${name} ${value}`);
      else for (const [labels, sample] of Object.entries(value)) lines.push(`${name}{${labels}} ${sample}`);
    }
    return `${lines.join('\n')}\n${this.#others.map((other) => other.text()).join('')}`;
  }
}

function labelsOf(info: RequestInfo | undefined): string {
  if (info === undefined || !info.isResource)
    return `verb="${verbOf(info?.verb)}",group="",version="",resource="",subresource="",scope="",component="apiserver"`;
  const scope =
    info.name !== '' || info.verb === 'create' ? 'resource' : info.namespace !== '' ? 'namespace' : 'cluster';
  const { group, version, resource, subresource } = info;
  const words = [group, version, resource, subresource].map(labelText);
  const what = `group="${words[0]}",version="${words[1]}",resource="${words[2]}",subresource="${words[3]}"`;
  return `verb="${verbOf(info.verb)}",${what},scope="${scope}",component="apiserver"`;
}

const VERBS = new Set([
  'get',
  'list',
  'watch',
  'create',
  'update',
  'patch',
  'delete',
  'deletecollection',
  'post',
  'put',
]);
const UPSTREAM_VERB: Readonly<Record<string, string>> = { create: 'POST', update: 'PUT' };

function verbOf(verb: string | undefined): string {
  if (verb === undefined || !VERBS.has(verb)) return 'other';
  return UPSTREAM_VERB[verb] ?? verb.toUpperCase();
}

function labelText(text: string): string {
  return /^[\w.-]{0,64}$/.test(text) ? text : 'invalid';
}
