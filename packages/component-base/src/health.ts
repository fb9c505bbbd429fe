import { type MetricFamily, processMetrics, Tally } from './metrics-text.ts';

/** The results of the health checks that have run, which a component serves as `/metrics/slis`. */
export class HealthMetrics {
  readonly #latest = new Map<string, MetricFamily['samples'][number]>();
  readonly #total = new Tally('kubernetes_healthchecks_total', 'The number of health checks, by result.');

  /** `type` is the endpoint that ran the check: `healthz`, `livez` or `readyz`. */
  record(type: string, name: string, isOk: boolean): void {
    this.#latest.set(`${type}/${name}`, { labels: { name, type }, value: isOk ? 1 : 0 });
    this.#total.add({ name, status: isOk ? 'success' : 'error', type });
  }

  get families(): MetricFamily[] {
    const help = 'The latest result of a health check: 1 if it passed, otherwise 0.';
    return [
      { name: 'kubernetes_healthcheck', help, type: 'gauge', samples: [...this.#latest.values()] },
      this.#total.family,
      ...processMetrics().filter(({ name }) => name === 'process_start_time_seconds'),
    ];
  }
}

/**
 * Runs the health checks that `url` selects, and responds in upstream's format. `/readyz/ping` runs one check, `?verbose` lists all checks,
 * and `?exclude=` skips a check.
 */
export function runHealthChecks(
  checks: Readonly<Record<string, () => boolean>>,
  url: URL,
  metrics: HealthMetrics,
): { readonly code: number; readonly text: string } {
  const [, path = '', only = ''] = url.pathname.split('/');
  const excluded = url.searchParams.getAll('exclude');
  const all = Object.entries({ ping: () => true, ...checks });
  const wanted = all.filter(([name]) => (only === '' || only === name) && !excluded.includes(name));
  if (only !== '' && wanted.length === 0) return { code: 404, text: '404 page not found\n' };
  const results = wanted.map(([name, isOk]) => ({ name, isOk: isOk() }));
  for (const { name, isOk } of results) metrics.record(path, name, isOk);
  return healthReport(path, results, url.searchParams.has('verbose'));
}

/** Builds the response for the health endpoint `path`. The response lists the checks if any check failed or `isVerbose` is set. */
export function healthReport(
  path: string,
  results: readonly { readonly name: string; readonly isOk: boolean }[],
  isVerbose: boolean,
): { readonly code: number; readonly text: string } {
  const isHealthy = results.every(({ isOk }) => isOk);
  if (isHealthy && !isVerbose) return { code: 200, text: 'ok' };
  const lines = results.map(({ name, isOk }) =>
    isOk ? `[+]${name} ok` : `[-]${name} failed: reason withheld`,
  );
  return {
    code: isHealthy ? 200 : 500,
    text: `${[...lines, `${path} check ${isHealthy ? 'passed' : 'failed'}`].join('\n')}\n`,
  };
}
