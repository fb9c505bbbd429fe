import { HealthMetrics, metricsText } from '@kubelab/component-base';
import type { BodyResponse } from '../core/messages.ts';
import { textBody } from '../respond/body.ts';
import type { NonResourceRoute } from './handler.ts';

export interface HealthCheck {
  readonly name: string;
  /** If true, the check is not part of `/livez`. */
  readonly isForReadiness?: boolean;
  isOk(): boolean | Promise<boolean>;
}

/** `/livez`, `/readyz`, the older `/healthz`, which ignores the shutdown, and their results as `/metrics/slis`. */
export function healthRoutes(checks: readonly HealthCheck[]): NonResourceRoute[] {
  const metrics = new HealthMetrics();
  const live = checks.filter((check) => check.isForReadiness !== true);
  const healthy = checks.filter((check) => check.name !== 'shutdown');
  return [
    route('/livez', live, metrics),
    route('/readyz', checks, metrics),
    route('/healthz', healthy, metrics),
    { path: '/metrics/slis', handle: () => textBody(200, metricsText(metrics.families)) },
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
        asked.map(async (check) => ({ name: check.name, ok: await check.isOk() })),
      );
      for (const result of results) metrics.record(name, result.name, result.ok);
      return report(name, results, query.has('verbose'));
    },
  };
}

function report(
  name: string,
  results: readonly { name: string; ok: boolean }[],
  isVerbose: boolean,
): BodyResponse {
  const isOk = results.every(({ ok }) => ok);
  if (isOk && !isVerbose) return textBody(200, 'ok');
  const lines = results.map(({ name: check, ok }) =>
    ok ? `[+]${check} ok` : `[-]${check} failed: reason withheld`,
  );
  lines.push(`${name} check ${isOk ? 'passed' : 'failed'}`);
  return textBody(isOk ? 200 : 500, `${lines.join('\n')}\n`);
}
