/** The metrics functions of earlier releases. kubelab's own components use the registry in `metrics.ts`. */
import { must } from './assert.ts';
import { familiesOf, type MetricFamily } from './metric-families.ts';
import { labelsText, SERIES_MAX } from './metrics.ts';
import { collectBuildInfo, collectProcess } from './process-metrics.ts';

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

export function processMetrics(): MetricFamily[] {
  return familiesOf(collectProcess, collectBuildInfo);
}

export function internalErrorsMetric(): MetricFamily {
  const found = familiesOf(collectProcess).find(({ name }) => name === 'kubelab_internal_errors_total');
  return must(found, 'every process counts its internal errors');
}
