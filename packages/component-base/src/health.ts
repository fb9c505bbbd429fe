import { counter, gauge, Metrics } from './metrics.ts';
import { collectStartTime } from './process-metrics.ts';

const LATEST = gauge(
  'kubernetes_healthcheck',
  'The latest result of a health check: 1 if it passed, otherwise 0.',
  ['name', 'type'],
);
const TOTAL = counter('kubernetes_healthchecks_total', 'The number of health checks, by result.', [
  'name',
  'status',
  'type',
]);

/** Records the results of health checks in `page`, which a component serves as `/metrics/slis`. */
export class HealthMetrics {
  readonly page: Metrics;

  constructor(metrics = new Metrics()) {
    this.page = metrics.page('slis');
    this.page.declare(LATEST);
    this.page.declare(TOTAL);
    this.page.onScrape(collectStartTime);
  }

  /** `type` is the endpoint that ran the check: `healthz`, `livez` or `readyz`. */
  record(type: string, name: string, isOk: boolean): void {
    this.page.set(LATEST, { name, type }, isOk ? 1 : 0);
    this.page.add(TOTAL, { name, status: isOk ? 'success' : 'error', type });
  }
}

/**
 * Runs the health checks that `url` selects, and responds in upstream's format. `/readyz/ping` runs one
 * check, `?verbose` lists all checks, and `?exclude=` skips a check.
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

/**
 * Builds the response for the health endpoint `path`. The response lists the checks if any check failed or
 * `isVerbose` is set.
 */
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
