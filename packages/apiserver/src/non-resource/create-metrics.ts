import { collectBuildInfo, gauge } from '@kubelab/component-base';
import type { AdmissionMetrics } from '../admission/metrics.ts';
import type { Context } from '../context.ts';
import { RequestMetrics } from '../metrics.ts';
import type { Storage } from '../objects/storage.ts';

const WATCHES = gauge('apiserver_longrunning_requests', 'Open watches.', ['verb']);
const OBJECTS = gauge('apiserver_storage_objects', 'Stored objects by resource.', ['resource']);

/** Publishes the metrics of the server as a whole, and creates those of its requests. */
export function createMetrics(
  { served, objects, features, metrics }: Context<unknown> & Storage,
  admission: AdmissionMetrics,
): RequestMetrics {
  metrics.onScrape(collectBuildInfo);
  metrics.onScrape(features.collect);
  metrics.onScrape((scrape) => {
    scrape.set(WATCHES, { verb: 'WATCH' }, objects.cache.watcherCount);
    for (const [resource, count] of objects.counts()) scrape.set(OBJECTS, { resource }, count);
  });
  return new RequestMetrics({
    metrics,
    webhookMs: (query) => admission.webhookMs(query),
    find({ group, version, resource, subresource }) {
      const found = served.find(group, version, resource);
      return subresource === '' || found?.subresources.some(({ name }) => name === subresource)
        ? found
        : undefined;
    },
  });
}
