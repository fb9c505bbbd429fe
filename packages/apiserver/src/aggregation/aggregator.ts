/**
 * Proxies requests to aggregated API servers, for each APIService that refers to a Service. It also maintains
 * an APIService for each of this server's own group versions, and reports which ones are available.
 * Reads: apiservices (cache). Writes: apiservices and their status, events.
 */
import {
  APIService,
  Event,
  errors,
  getCondition,
  ignoring,
  isStatus,
  type KubeObject,
  transitionTime,
} from '@kubelab/api';
import { ADDON_YIELDED } from '@kubelab/api/addons';
import type { RemoteDocument, ServedResource } from '@kubelab/api/server';
import {
  counter,
  errorMessage,
  gauge,
  logFailure,
  type Metrics,
  rfc3339,
  type Timer,
} from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { SUCCESSORS } from '../cache/earlier-objects.ts';
import type { CacheEntry } from '../cache/entry.ts';
import type { ResourceCache } from '../cache/resource-cache.ts';
import type { User } from '../core/user.ts';
import type { Refusal, Upgraded } from '../kubelet/client.ts';
import { type Lookup, served as servedBuiltIn } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import type { Served } from '../objects/served.ts';
import { connectionErrorText } from '../outbound/trust.ts';
import type { ApiRequest, ApiResponse, BodyResponse } from '../request/messages.ts';
import { waitOutside } from '../request/outside-waits.ts';
import { textBody } from '../respond/body.ts';
import { askBackend, type Backends, endToEnd, forwardedRequest } from './backends.ts';
import { type Availability, examineBackend } from './examine-backend.ts';
import { AUTOMANAGED, LOCAL_AVAILABILITY, localServices } from './local-services.ts';
import { RemoteDocuments } from './remote-documents.ts';

/** The APIService of the built-in metrics API, which metrics-server replaces. */
const METRICS = 'v1beta1.metrics.k8s.io';
const CHECK_EVERY_MS = 5_000;
const CHECK_AGAIN_MS = 100;
const UNAVAILABLE = gauge(
  'aggregator_unavailable_apiservice',
  '1 if the APIService is not Available, otherwise 0.',
  ['name'],
);
const OUTAGES = counter(
  'aggregator_unavailable_apiservice_total',
  'Times that this server marked an APIService as not Available.',
  ['name', 'reason'],
);

export interface AggregatorDeps {
  readonly objects: Objects;
  readonly served: Served;
  readonly lookup: Lookup;
  readonly backends: Backends;
  readonly metrics: Metrics;
}

/** A group version that an aggregated server provides. */
export interface RemoteVersion {
  readonly group: string;
  readonly version: string;
  /** `groupPriorityMinimum` and `versionPriority` of its APIService. */
  readonly priorities: { readonly group: number; readonly version: number };
  /** Its resources, in the format of aggregated discovery. */
  readonly resources: readonly object[];
  /** The URL of this API version's OpenAPI v3 document. The URL includes the document's hash. */
  readonly openapi: string | undefined;
  readonly isAvailable: boolean;
}

export class Aggregator {
  readonly #deps: AggregatorDeps;
  readonly #resource: ServedResource;
  readonly #cache: ResourceCache;
  readonly #remote = new Map<string, RemoteVersion>();
  readonly #documents: RemoteDocuments;
  #seenVersions = '';
  #timer: Timer | undefined;
  #isWorking = false;
  /** Set if something changed during the current pass, which may therefore have read stale state. */
  #isOutdated = false;
  #isStopped = false;
  #changes = 0;

  constructor(deps: AggregatorDeps) {
    this.#deps = deps;
    const found = deps.served.find(APIService.group, APIService.version, APIService.resource);
    // Fall back to the built-in resource, because `--runtime-config` may have disabled APIServices for
    // clients.
    this.#resource = found ?? servedBuiltIn(APIService);
    this.#cache = deps.objects.of(this.#resource);
    this.#documents = new RemoteDocuments(deps.objects.clock);
    deps.metrics.onScrape((scrape) => {
      for (const { name, object } of this.#cache.list())
        scrape.set(UNAVAILABLE, { name }, Number(conditionOf(object as APIService)?.status !== 'True'));
    });
  }

  /**
   * Creates the APIServices for the locally served group versions. After `start`, the aggregator keeps them
   * up to date.
   */
  async register(): Promise<void> {
    await this.#registerOwn();
    await this.#deps.objects.upToDate();
  }

  start(): void {
    this.#deps.objects.cache.onChange(() => {
      const versions = `${this.#cache.version} ${this.#deps.served.version}`;
      if (versions === this.#seenVersions) return;
      this.#seenVersions = versions;
      void this.#pass();
    });
    void this.#pass();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#deps.backends.close();
  }

  /** Increases when the resources of aggregated API servers change. */
  get version(): number {
    return this.#changes;
  }

  get remote(): readonly RemoteVersion[] {
    return [...this.#remote.values()];
  }

  /** The OpenAPI v2 documents of the aggregated API servers, one for each group version. */
  get documents(): readonly RemoteDocument[] {
    return this.#documents.all;
  }

  /**
   * Returns the OpenAPI v3 document for `apis/<group>/<version>` if it was converted from the aggregated
   * server's v2 document.
   */
  convertedDocument(path: string): string | undefined {
    const [, group, version] = path.split('/');
    return this.#documents.converted(`${version}.${group}`)?.text;
  }

  /** Proxies the request to an aggregated API server. Returns undefined if none of them serves the path. */
  async relay(request: ApiRequest, path: string, user: User): Promise<ApiResponse | undefined> {
    const apiService = this.#serviceFor(path);
    if (apiService === undefined) return undefined;
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    const body = isRead ? {} : { body: await request.body() };
    const response = await this.#reach(apiService, () =>
      this.#deps.backends.send(apiService, { ...forwardedRequest(request, path, user), ...body }),
    ).catch(unavailableText);
    if ('kind' in response) return response;
    const headers = endToEnd(response.headers);
    return {
      kind: 'stream',
      code: response.statusCode ?? 502,
      headers,
      warnings: [],
      body: response as AsyncIterable<Uint8Array>,
    };
  }

  isElsewhere(path: string): boolean {
    return this.#serviceFor(path) !== undefined;
  }

  /** Proxies an upgrade request to the aggregated API server that serves the path. */
  async upgrade(request: ApiRequest, path: string, user: User): Promise<Upgraded | Refusal> {
    const apiService = this.#serviceFor(path);
    if (apiService === undefined) throw errors.noSuchPath();
    const asked = forwardedRequest(request, path, user);
    const headers = { ...asked.headers, connection: 'Upgrade', upgrade: request.headers['upgrade'] ?? '' };
    return this.#reach(apiService, () => this.#deps.backends.upgrade(apiService, { ...asked, headers }));
  }

  async #reach<T>(apiService: APIService, ask: () => Promise<T>): Promise<T> {
    if (conditionOf(apiService)?.status !== 'True') throw errors.serviceUnavailable('service unavailable');
    return waitOutside(async () => {
      try {
        return await ask();
      } catch (error) {
        // The aggregated server may be down, so recheck its availability immediately.
        void this.#pass();
        throw errors.serviceUnavailable(`error trying to reach service: ${connectionErrorText(error)}`);
      }
    });
  }

  /** Finds the APIService for `/apis/<group>/<version>…` or for the OpenAPI document of a group version. */
  #serviceFor(path: string): APIService | undefined {
    const [, openapi, group, version] = /^(\/openapi\/v3)?\/apis\/([^/]+)\/([^/]+)/.exec(path) ?? [];
    if (group === undefined || version === undefined) return undefined;
    if (openapi !== undefined && this.convertedDocument(`apis/${group}/${version}`) !== undefined)
      return undefined;
    const found = this.#cache.get(`${version}.${group}`)?.object as APIService | undefined;
    return found?.spec.service === undefined ? undefined : found;
  }

  async #pass(): Promise<void> {
    if (this.#isWorking) this.#isOutdated = true;
    if (this.#isWorking || this.#isStopped) return;
    this.#isWorking = true;
    this.#isOutdated = false;
    this.#timer?.cancel();
    try {
      await this.#registerOwn();
      const entries = this.#cache.list();
      await Promise.all(entries.map((entry) => this.#check(entry)));
      for (const name of this.#remote.keys()) {
        if (!entries.some((entry) => entry.name === name)) this.#forget(name);
      }
    } catch (error) {
      logFailure(this.#deps.objects.log, 'failed to sync APIServices', error);
    } finally {
      this.#isWorking = false;
      if (!this.#isStopped) {
        const waitMs = this.#isOutdated ? CHECK_AGAIN_MS : CHECK_EVERY_MS;
        this.#timer = this.#deps.objects.clock.setTimer(waitMs, () => void this.#pass());
      }
    }
  }

  async #registerOwn(): Promise<void> {
    const { objects, served } = this.#deps;
    const now = rfc3339(objects.clock.now());
    const wanted = localServices(served.all, now);
    const missing = [...wanted]
      .filter(([name]) => this.#cache.get(name) === undefined)
      .map(([key, object]) => {
        const metadata = { ...object.metadata, uid: objects.random.uuid(), creationTimestamp: now };
        return { resource: this.#resource, key, object: { ...object, metadata } };
      });
    // Try to create all missing APIServices in one transaction. If another server has already created some,
    // create them one by one.
    if (missing.length > 0 && !(await objects.createAll(missing))) {
      for (const { resource, key, object } of missing)
        await objects.create(resource, key, object).catch(ignoring('AlreadyExists'));
    }
    for (const { name, object } of this.#cache.list()) {
      const label = object.metadata.labels?.[AUTOMANAGED];
      // If the metrics API is turned off, its APIService would only block metrics-server's chart.
      const isOwnMetrics =
        name === METRICS && label !== undefined && (object as APIService).spec.service === undefined;
      const { group, version } = (object as APIService).spec;
      const isRemoved = label === 'onstart' && SUCCESSORS.has(`${group}/${version}`);
      if ((label !== 'true' && !isOwnMetrics && !isRemoved) || wanted.has(name)) continue;
      await objects.update(this.#resource, name, () => ({ type: 'delete' })).catch(ignoring('NotFound'));
    }
  }

  async #check({ name, object }: CacheEntry): Promise<void> {
    const apiService = object as APIService;
    const isLocal = apiService.spec.service === undefined;
    if (isLocal) this.#forget(name);
    const condition = isLocal ? LOCAL_AVAILABILITY : await this.#examine(apiService);
    const old = conditionOf(apiService);
    if (
      old?.status === condition.status &&
      old.reason === condition.reason &&
      old.message === condition.message
    )
      return;
    const { objects, metrics } = this.#deps;
    if (name === METRICS && !isLocal) await this.#reportYield(apiService);
    if (old?.status === 'True' && condition.status !== 'True')
      metrics.add(OUTAGES, { name, reason: condition.reason });
    await objects
      .update(this.#resource, name, (current) => {
        if (current === undefined) return { type: 'none' };
        const before = conditionOf(current.object as APIService);
        const lastTransitionTime = transitionTime(before, condition.status, rfc3339(objects.clock.now()));
        const conditions = [{ type: 'Available', lastTransitionTime, ...condition }];
        return { type: 'put', object: { ...current.copy(), status: { conditions } } as KubeObject };
      })
      .catch(ignoring('NotFound'));
  }

  /** All API servers use the same name for the event, so it is stored only once. */
  async #reportYield({ metadata: { name, uid }, spec }: APIService): Promise<void> {
    const { objects, served } = this.#deps;
    if (served.find(spec.group ?? '', spec.version ?? '', 'pods') === undefined) return;

    const now = rfc3339(objects.clock.now());
    const metadata = {
      name: `${name}.${uid}`,
      namespace: 'default',
      uid: objects.random.uuid(),
      resourceVersion: '',
      creationTimestamp: now,
    };
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata,
      involvedObject: { apiVersion: APIService.apiVersion, kind: APIService.kind, name, uid },
      type: 'Normal',
      reason: ADDON_YIELDED,
      message: `Service ${spec.service?.namespace}/${spec.service?.name} replaces the built-in metrics API`,
      source: { component: 'kube-apiserver' },
      count: 1,
      firstTimestamp: now,
      lastTimestamp: now,
    };
    await objects
      .create(servedBuiltIn(Event), `default/${metadata.name}`, event)
      .catch(ignoring('AlreadyExists'));
  }

  /** Checks whether the aggregated API server is available, and records the resources that it serves. */
  async #examine(apiService: APIService): Promise<Availability> {
    const { lookup, backends } = this.#deps;
    const { name } = apiService.metadata;
    const { group = '', version = '', groupPriorityMinimum, versionPriority } = apiService.spec;
    const place = { group, version, priorities: { group: groupPriorityMinimum, version: versionPriority } };
    const ask = askBackend(backends, apiService);
    const stale = { ...place, resources: [], openapi: undefined, isAvailable: false };
    if (!this.#remote.has(name)) this.#remember(name, stale);
    const { availability, resources, found } = await examineBackend(apiService, ask, lookup);
    if (found !== undefined)
      await this.#documents
        .update(apiService, ask, found.lacksOpenapiV3)
        .catch(harmless('the previous document stays in use until the next check'));
    const openapi =
      found?.openapiPaths?.[`apis/${group}/${version}`]?.serverRelativeURL ??
      this.#documents.converted(name)?.url;
    this.#remember(
      name,
      resources === undefined ? stale : { ...place, resources, openapi, isAvailable: true },
    );
    return availability;
  }

  #remember(name: string, found: RemoteVersion): void {
    const old = this.#remote.get(name);
    // If the aggregated server is down, retain its last known resources and mark them as stale.
    const next = found.isAvailable || old === undefined ? found : { ...old, isAvailable: false };
    if (JSON.stringify(old) === JSON.stringify(next)) return;
    this.#remote.set(name, next);
    this.#changes += 1;
  }

  #forget(name: string): void {
    this.#documents.forget(name);
    if (!this.#remote.delete(name)) return;
    this.#changes += 1;
    this.#deps.metrics.remove(OUTAGES, { name });
  }
}

function conditionOf({ status }: APIService) {
  return getCondition(status?.conditions, 'Available');
}

/**
 * Responds with plain text instead of a Status, so that kubectl prints its own message, which names the
 * unavailable resource.
 */
function unavailableText(error: unknown): BodyResponse {
  if (!isStatus(error, 'ServiceUnavailable')) throw error;
  return textBody(503, `${errorMessage(error)}\n`);
}
