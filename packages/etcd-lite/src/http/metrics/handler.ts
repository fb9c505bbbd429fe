import { type Metrics, METRICS_CONTENT_TYPE } from '@kubelab/component-base';
import type { Registry } from 'prom-client';
import { type HttpHandler, onlyGet } from '../message.ts';

/** Serves `/metrics`: the member's registry, and the metrics of the Node.js runtime. */
export function metricsHandler(metrics: Metrics): HttpHandler {
  let runtime: Promise<Registry> | undefined;
  return onlyGet(async () => {
    const own = await metrics.text();
    const body = own + (await (await (runtime ??= runtimeMetrics(own))).metrics());
    return { status: 200, headers: { 'content-type': METRICS_CONTENT_TYPE }, body };
  });
}

/**
 * Loads the library on the first scrape, so that members that are never scraped do not pay for its memory.
 */
async function runtimeMetrics(own: string): Promise<Registry> {
  const { collectDefaultMetrics, Registry: RegistryClass } = await import('prom-client');
  const registry = new RegistryClass();
  collectDefaultMetrics({ register: registry });
  for (const [, name = ''] of own.matchAll(/^# TYPE (process_\w+)/gm)) registry.removeSingleMetric(name);
  return registry;
}
