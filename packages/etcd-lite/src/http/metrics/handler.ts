import type { Metric, Registry } from 'prom-client';
import { type HttpHandler, onlyGet } from '../message.ts';
import type { Family } from './family.ts';

/** Serves `/metrics`: the Node.js runtime metrics, and etcd-lite's metrics under etcd's metric names. */
export function metricsHandler(families: () => Family[]): HttpHandler {
  let registry: Promise<Registry> | undefined;
  return onlyGet(async () => {
    registry ??= makeRegistry(families());
    const made = await registry;
    return { status: 200, headers: { 'content-type': made.contentType }, body: await made.metrics() };
  });
}

/** Loads the library on the first scrape, so that members that are never scraped do not pay for its memory. */
async function makeRegistry(families: readonly Family[]): Promise<Registry> {
  const { collectDefaultMetrics, Registry: RegistryClass } = await import('prom-client');
  const registry = new RegistryClass();
  for (const family of families) registry.registerMetric(asMetric(family));
  collectDefaultMetrics({ register: registry });
  return registry;
}

/**
 * Wraps a metric family for the prom-client registry, which only needs a name and `get`. prom-client's own metric classes are not used,
 * because they would keep separate counts.
 */
function asMetric({ name, help, type, read }: Family): Metric {
  const get = () =>
    Promise.resolve({
      name,
      help,
      type,
      aggregator: 'sum',
      values: read().map((sample) => ({ labels: {}, ...sample })),
    });
  // The cast is safe, because the registry only uses these fields of a Metric.
  return { name, get, collect: () => undefined, labelNames: [] } as unknown as Metric;
}
