import { internalErrorCount } from './internal-errors.ts';
import { KUBERNETES_VERSION } from './version.ts';

/** Metrics in Prometheus' text format, for values that are computed at each scrape. */
export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge';
  readonly samples: readonly MetricSample[];
}

export interface MetricSample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
  /** The time of the measurement, if it differs from the scrape time. */
  readonly atMs?: number;
}

export const METRICS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** Merges families of the same name, because several parts of a process may count the same thing. */
export function metricsText(families: readonly MetricFamily[]): string {
  const byName = new Map<string, MetricFamily>();
  for (const family of families) {
    const samples = [...(byName.get(family.name)?.samples ?? []), ...family.samples];
    byName.set(family.name, { ...family, samples });
  }
  const lines = [...byName.values()].flatMap(({ name, help, type, samples }) => [
    `# HELP ${name} ${help}`,
    `# TYPE ${name} ${type}`,
    ...samples.map(({ labels = {}, value, atMs }) => {
      const time = atMs === undefined ? '' : ` ${Math.round(atMs)}`;
      return `${name}${labelsText(labels)} ${value}${time}`;
    }),
  ]);
  return `${lines.join('\n')}\n`;
}

function labelsText(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function escaped(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

/** A counter with labels. */
export class Tally {
  readonly #counts = new Map<string, { readonly labels: Readonly<Record<string, string>>; value: number }>();
  readonly #family: Omit<MetricFamily, 'samples' | 'type'>;

  constructor(name: string, help: string) {
    this.#family = { name, help };
  }

  add(labels: Readonly<Record<string, string>> = {}, value = 1): void {
    const key = JSON.stringify(labels);
    const found = this.#counts.get(key);
    if (found !== undefined) found.value += value;
    else if (this.#counts.size < SERIES_MAX) this.#counts.set(key, { labels, value });
  }

  get family(): MetricFamily {
    return { ...this.#family, type: 'counter', samples: [...this.#counts.values()] };
  }
}

/** The maximum number of series. Exceeding it indicates badly chosen labels, and further series are dropped. */
const SERIES_MAX = 5000;

/** Returns the standard process metrics, with the same names as in the Prometheus client libraries. */
export function processMetrics(): MetricFamily[] {
  const { user, system } = process.cpuUsage();
  const one = (name: string, help: string, type: MetricFamily['type'], value: number): MetricFamily => ({
    name,
    help,
    type,
    samples: [{ value }],
  });
  return [
    one('process_cpu_seconds_total', 'CPU time used by the process.', 'counter', (user + system) / 1e6),
    one('process_resident_memory_bytes', 'Resident memory.', 'gauge', process.memoryUsage.rss()),
    one(
      'process_start_time_seconds',
      'When the process started.',
      'gauge',
      Math.round(performance.timeOrigin) / 1000,
    ),
    {
      name: 'kubernetes_build_info',
      help: 'The version that is running.',
      type: 'gauge',
      samples: [{ labels: { git_version: KUBERNETES_VERSION }, value: 1 }],
    },
    internalErrorsMetric(),
  ];
}

export function internalErrorsMetric(): MetricFamily {
  return {
    name: 'kubelab_internal_errors_total',
    help: 'Requests, reconciliations and other work that failed because of a bug in kubelab.',
    type: 'counter',
    samples: [{ value: internalErrorCount() }],
  };
}
