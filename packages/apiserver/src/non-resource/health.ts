import { HealthMetrics, healthReport, type Metrics } from '@kubelab/component-base';
import { textBody } from '../respond/body.ts';
import type { NonResourceRoute } from './handler.ts';

export interface HealthCheck {
  readonly name: string;
  /** If true, the check is not part of `/livez`. */
  readonly isForReadiness?: boolean;
  /**
   * A string is the reason for a failure. It is only shown at the check's own path, which anonymous users may
   * not read.
   */
  isOk(): boolean | Promise<boolean | string>;
}

/**
 * Routes for `/livez`, `/readyz` and the older `/healthz`. Unlike `/readyz`, `/healthz` still succeeds during
 * shutdown. `/metrics/slis` reports the results of the checks.
 */
export function healthRoutes(checks: readonly HealthCheck[], registry?: Metrics): NonResourceRoute[] {
  const metrics = new HealthMetrics(registry);
  const live = checks.filter((check) => check.isForReadiness !== true);
  const healthy = checks.filter((check) => check.name !== 'shutdown');
  return [
    route('/livez', live, metrics),
    route('/readyz', checks, metrics),
    route('/healthz', healthy, metrics),
    { path: '/metrics/slis', handle: async () => textBody(200, await metrics.page.text()) },
  ];
}

function route(path: string, checks: readonly HealthCheck[], metrics: HealthMetrics): NonResourceRoute {
  const name = path.slice(1);
  return {
    path,
    below: true,
    async handle({ query }, info) {
      const only = info.path.slice(path.length + 1);
      const excluded = query.getAll('exclude');
      const asked = checks.filter((check) =>
        only === '' ? !excluded.includes(check.name) : check.name === only,
      );
      if (only !== '' && asked.length === 0) return undefined;
      const results = await Promise.all(
        asked.map(async (check) => {
          const answer = await check.isOk();
          return { name: check.name, isOk: answer === true, answer };
        }),
      );
      for (const result of results) metrics.record(name, result.name, result.isOk);
      const reason = only === '' ? undefined : results[0]?.answer;
      if (typeof reason === 'string') return textBody(500, `internal server error: ${reason}\n`);
      const { code, text } = healthReport(name, results, query.has('verbose'));
      return textBody(code, text);
    },
  };
}
