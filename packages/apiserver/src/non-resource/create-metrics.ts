import { readdirSync } from 'node:fs';
import { attempt, metricsText, processMetrics } from '@kubelab/component-base';
import type { AdmissionMetrics } from '../admission/metrics.ts';
import type { Context } from '../context.ts';
import type { Authenticator } from '../contracts/authenticator.ts';
import type { FlowController } from '../flow-control/flow-controller.ts';
import { RequestMetrics } from '../metrics.ts';
import type { Storage } from '../objects/storage.ts';

interface MetricsDeps extends Context<unknown>, Storage {
  readonly limiter: FlowController;
  readonly admissionMetrics: AdmissionMetrics;
  readonly authenticator: Authenticator;
}

/** Creates all metrics that `/metrics` exposes. */
export function createMetrics({
  served,
  objects,
  features,
  limiter,
  admissionMetrics,
  authenticator,
}: MetricsDeps): RequestMetrics {
  const deprecated = new Map<string, Record<string, string>>();
  const metrics = new RequestMetrics(({ group, version, resource, subresource }) => {
    const found = served.find(group, version, resource);
    if (
      found === undefined ||
      (subresource !== '' && !found.subresources.some(({ name }) => name === subresource))
    )
      return false;
    if (found.deprecation !== undefined) {
      const release = /unavailable in v([\d.]+)/.exec(found.deprecation)?.[1] ?? '';
      const labels = { group, version, resource, subresource, removed_release: release };
      deprecated.set(JSON.stringify(labels), labels);
    }
    return true;
  });
  metrics.append({
    text: () =>
      metricsText([
        {
          name: 'apiserver_requested_deprecated_apis',
          help: 'Deprecated APIs that have been requested.',
          type: 'gauge',
          samples: [...deprecated.values()].map((labels) => ({ labels, value: 1 })),
        },
      ]),
  });
  metrics.append(admissionMetrics);
  metrics.append({ text: () => metricsText(authenticator.metrics.flatMap((read) => read())) });
  metrics.append({
    text: () =>
      metricsText([features.metrics, ...processMetrics().filter(({ name }) => name.startsWith('process_'))]),
  });
  metrics.gauge('apiserver_current_inflight_requests', 'Requests under way.', () => ({
    'request_kind="readOnly"': limiter.readOnly,
    'request_kind="mutating"': limiter.mutating,
  }));
  const flow = 'apiserver_flowcontrol';
  metrics.gauge(`${flow}_current_executing_requests`, 'Requests in flight by priority level.', () =>
    limiter.counts('inUse'),
  );
  metrics.gauge(`${flow}_current_inqueue_requests`, 'Requests that wait for a seat.', () =>
    limiter.counts('waitingCount'),
  );
  metrics.gauge(`${flow}_nominal_limit_seats`, 'Seats that are reserved for a priority level.', () =>
    limiter.counts('nominal'),
  );
  metrics.gauge(`${flow}_dispatched_requests_total`, 'Requests that got a seat.', () =>
    Object.fromEntries(
      limiter.levels.map(({ name, totals }) => [`priority_level="${name}"`, totals.dispatched]),
    ),
  );
  metrics.gauge(`${flow}_rejected_requests_total`, 'Requests rejected with 429.', () => limiter.rejections());
  metrics.gauge('apiserver_longrunning_requests', 'Open watches.', () => ({
    'verb="WATCH"': objects.cache.watcherCount,
  }));
  metrics.gauge('apiserver_storage_objects', 'Stored objects by resource.', () => objects.counts());
  metrics.gauge(
    'process_open_fds',
    'Open file descriptors.',
    // If the count is unknown, the gauge has no sample.
    () => attempt(() => readdirSync('/dev/fd').length) ?? {},
  );
  return metrics;
}
