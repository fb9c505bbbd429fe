import {
  counter,
  gauge,
  histogram,
  type Labels,
  type Metrics,
  SERIES_MAX,
  type Series,
} from '@kubelab/component-base';
import type { ServedResource } from '@kubelab/api/server';
import { LATENCY_BUCKETS, SLI_BUCKETS } from './core/latency-buckets.ts';
import { removedReleaseOf } from './core/removed-versions.ts';
import type { RequestInfo } from './core/request-info.ts';
import type { ApiRequest } from './request/messages.ts';

const WHAT = ['verb', 'group', 'version', 'resource', 'subresource', 'scope', 'component'] as const;

const TOTAL = counter('apiserver_request_total', 'Requests by verb, resource, scope and code.', [
  'verb',
  'dry_run',
  'group',
  'version',
  'resource',
  'subresource',
  'scope',
  'component',
  'code',
]);
const DURATION = histogram(
  'apiserver_request_duration_seconds',
  'Request latency, excluding watches.',
  [...WHAT, 'dry_run'],
  LATENCY_BUCKETS,
);
const SLI_DURATION = histogram(
  'apiserver_request_sli_duration_seconds',
  'Request latency without the time in admission webhooks and in the queues of API Priority and Fairness.',
  WHAT,
  SLI_BUCKETS,
);
const TERMINATIONS = counter(
  'apiserver_request_terminations_total',
  'Requests that the server rejected because of overload, or that timed out.',
  [...WHAT, 'code'],
);
const DEPRECATED = gauge('apiserver_requested_deprecated_apis', 'Deprecated APIs that have been requested.', [
  'group',
  'version',
  'resource',
  'subresource',
  'removed_release',
]);
const CERTIFICATE_EXPIRY = histogram(
  'apiserver_client_certificate_expiration_seconds',
  'The remaining lifetime of the client certificate of each request.',
  [],
  [
    0, 1800, 3600, 7200, 21_600, 43_200, 86_400, 172_800, 345_600, 604_800, 2_592_000, 7_776_000, 15_552_000,
    31_104_000,
  ],
);

export interface RequestMetricsDeps {
  readonly metrics: Metrics;
  /** Returns the resource of a request, if the server has both it and the subresource. */
  find(info: RequestInfo): Pick<ServedResource, 'deprecation'> | undefined;
  /** Returns how long a request, which is identified by its query, has waited for admission webhooks. */
  webhookMs(query: URLSearchParams): number;
}

export interface RequestTimes {
  readonly receivedMs: number;
  readonly tookMs: number;
  /** The time in a priority level's queue. */
  readonly queuedMs: number;
  /** True if API Priority and Fairness rejected the request. */
  readonly isDropped: boolean;
}

/**
 * The series of one kind of request. They are kept, because looking them up costs more than updating them.
 */
interface RequestSeries {
  readonly labels: Labels<(typeof WHAT)[number] | 'dry_run'>;
  readonly totals: Map<number, Series>;
  durations?: readonly [all: Series, sli: Series];
}

/**
 * Counts and times requests. Labels only come from served resources, never from raw paths. Otherwise,
 * requests for nonexistent names would create an unbounded number of series.
 */
export class RequestMetrics {
  readonly #deps: RequestMetricsDeps;
  readonly #known = new Map<string, RequestSeries>();
  readonly #expiry: Series;

  constructor(deps: RequestMetricsDeps) {
    this.#deps = deps;
    this.#expiry = deps.metrics.series(CERTIFICATE_EXPIRY, {});
    deps.metrics.declare(DEPRECATED);
  }

  observe(request: Request, info: RequestInfo | undefined, code: number, times: RequestTimes): void {
    const { metrics } = this.#deps;
    const { certificate } = request.peer;
    if (typeof certificate !== 'string')
      this.#expiry.observe((certificate.notAfterMs - times.receivedMs) / 1000);
    const series = this.#seriesOf(request, info);
    const { labels, totals } = series;
    const total = totals.getOrInsertComputed(code, () => metrics.series(TOTAL, { ...labels, code }));
    total.value++;
    if (times.isDropped || code === 504) metrics.add(TERMINATIONS, { ...labels, code });
    if (times.isDropped || info?.verb === 'watch') return;
    series.durations ??= [metrics.series(DURATION, labels), metrics.series(SLI_DURATION, labels)];
    series.durations[0].observe(times.tookMs / 1000);
    series.durations[1].observe((times.tookMs - times.queuedMs - this.#deps.webhookMs(request.query)) / 1000);
  }

  #seriesOf(request: Request, info: RequestInfo | undefined): RequestSeries {
    const verb = verbOf(info?.verb, request);
    const dryRun = request.query.get('dryRun') === 'All' ? 'All' : '';
    const {
      group = '',
      version = '',
      resource = '',
      subresource = '',
    } = info?.isResource === true ? info : {};
    const scope = scopeOf(info);
    const key = `${verb}/${dryRun}/${scope}/${group}/${version}/${resource}/${subresource}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    if (info?.isResource === true) {
      const found = this.#deps.find(info);
      if (found === undefined) return this.#seriesOf(request, { ...info, isResource: false });
      if (found.deprecation !== undefined) {
        const release = removedReleaseOf(found.deprecation) ?? '';
        this.#deps.metrics.set(
          DEPRECATED,
          { group, version, resource, subresource, removed_release: release },
          1,
        );
      }
    }
    const labels = {
      verb,
      dry_run: dryRun,
      group,
      version,
      resource,
      subresource,
      scope,
      component: 'apiserver',
    };
    const series = { labels, totals: new Map<number, Series>() };
    if (this.#known.size < SERIES_MAX) this.#known.set(key, series);
    return series;
  }
}

type Request = Pick<ApiRequest, 'peer' | 'query' | 'headers'>;

function scopeOf(info: RequestInfo | undefined): string {
  if (info?.isResource !== true) return '';
  if (info.name !== '' || info.verb === 'create') return 'resource';
  return info.namespace === '' ? 'cluster' : 'namespace';
}

const VERBS = new Map([
  ...['get', 'list', 'watch', 'patch', 'delete', 'post', 'put'].map(
    (verb) => [verb, verb.toUpperCase()] as const,
  ),
  ['create', 'POST'],
  ['update', 'PUT'],
  ['deletecollection', 'DELETE'],
]);

function verbOf(verb: string | undefined, { headers }: Request): string {
  if (verb === 'patch' && headers['content-type']?.startsWith('application/apply-patch+') === true)
    return 'APPLY';
  return VERBS.get(verb ?? '') ?? 'other';
}
