import { isDeepStrictEqual } from 'node:util';
import {
  type ApiError,
  type EndpointSlice,
  getCondition,
  type KubeObject,
  type Pod,
  type ReplicaSet,
} from '@kubelab/api';
import { IMAGE_PULLS_ANNOTATION } from '@kubelab/api/image-pulls';
import type { ServedResource } from '@kubelab/api/server';
import { TRACE_HEADER, TRACE_LIMITS, type TraceStep } from '@kubelab/api/trace';
import type { Clock } from '@kubelab/component-base';
import type { CacheEntry } from '../cache/entry.ts';
import type { EventSource, OutEvent } from '../cache/watcher.ts';
import type { RequestInfo } from '../core/request-info.ts';
import { textOf } from '../core/trace-note.ts';
import type { User } from '../core/user.ts';
import type { ApiRequest } from '../request/messages.ts';
import type { TraceRing } from './ring.ts';

const WRITES = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);
const LEFT_OUT = new Set(['coordination.k8s.io/leases', '/events', 'events.k8s.io/events']);
/** Status codes that controllers routinely receive when their cache is stale. */
const ROUTINE_ERROR_CODES = new Set([404, 409]);

/**
 * Reports whether to trace a request. Writes are traced, and so are REST watches of custom resources, which
 * probably come from operators.
 * TRACE-3: Leases and Events are not traced, because they would push all other steps out of the ring buffer.
 */
export function isTraced(
  { verb, group, resource }: RequestInfo,
  served: ServedResource,
  request: ApiRequest,
): boolean {
  if (verb === 'watch')
    return (
      served.rules.isCustom === true &&
      request.omitsManagedFields !== true &&
      agentOf(request)?.startsWith('kubectl') !== true
    );
  return WRITES.has(verb) && !LEFT_OUT.has(`${group}/${resource}`);
}

export interface TracedRequest {
  readonly request: ApiRequest;
  readonly info: RequestInfo;
  readonly user: User;
  /** When the request arrived, by the wall clock and in monotonic ms. */
  readonly receivedMs: number;
  readonly startMs: number;
}

/** Records the writes of one request in the trace ring. */
export class RequestTracer {
  readonly #ring: TraceRing;
  readonly #clock: Clock;
  readonly #of: TracedRequest;

  constructor(ring: TraceRing, clock: Clock, of: TracedRequest) {
    this.#ring = ring;
    this.#clock = clock;
    this.#of = of;
  }

  /**
   * Call this before writing to etcd, while the parsed form of the old object is still in memory. `object` is
   * undefined for a deletion, and `before` is undefined for a creation. Returns a function to call if the
   * transaction succeeds.
   */
  storing(
    resource: ServedResource,
    object: KubeObject | undefined,
    before: CacheEntry | undefined,
  ): (revision: number) => void {
    const { info, startMs } = this.#of;
    const askedMs = this.#clock.monotonic();
    const metadata = (object ?? before?.object)?.metadata;
    const change = before && changeOf(info, object, before.object);
    return (revision) => {
      const owners = metadata?.ownerReferences;
      this.#add(resource, {
        verb: object === undefined ? 'delete' : before === undefined ? 'create' : 'update',
        subresource: info.resource === 'bindings' ? 'binding' : info.subresource || undefined,
        namespace: metadata?.namespace,
        name: metadata?.name ?? '',
        admitMs: tenths(askedMs - startMs),
        storeMs: tenths(this.#clock.monotonic() - askedMs),
        revision,
        previous: before?.revision,
        uid: metadata?.uid,
        generation: metadata?.generation,
        owner: textOf((owners?.find(({ controller }) => controller === true) ?? owners?.[0])?.uid),
        change,
        state: object && stateSummary(resource.group, resource.resource, info.subresource, object),
      });
    };
  }

  /**
   * Wraps a watch's event source, and records a trace step whenever the watch delivers a change newer than
   * `revision`. The server has to record these steps itself, because operators send no trace header.
   */
  watching(resource: ServedResource, source: EventSource, revision: number): EventSource {
    const { user, request } = this.#of;
    const watcher = `${user.name} ${agentOf(request)} ${resource.storagePrefix}`;
    const note = (event: OutEvent) => {
      if (!('entry' in event)) return;
      const { namespace, name, revision: sent } = event.entry;
      if (sent > revision && this.#ring.isNewTo(watcher, sent))
        this.#add(
          resource,
          { verb: 'watch', namespace: namespace || undefined, name, sent },
          this.#clock.now(),
        );
    };
    return {
      get ended() {
        return source.ended;
      },
      take() {
        const events = source.take();
        for (const event of events) note(event);
        return events;
      },
      wait: () => source.wait(),
      close: (why) => source.close(why),
    };
  }

  /**
   * Records a rejected request that has a trace header, because the rejection ends that trace. The error
   * message is omitted, as it may quote the object.
   */
  refused(resource: ServedResource, { code, status }: ApiError): void {
    const { request, info, startMs } = this.#of;
    if (request.headers[TRACE_HEADER] === undefined || ROUTINE_ERROR_CODES.has(code)) return;
    this.#add(resource, {
      verb: info.verb,
      subresource: info.subresource || undefined,
      namespace: textOf(info.namespace),
      name: textOf(info.name) ?? '',
      admitMs: tenths(this.#clock.monotonic() - startMs),
      refusal: textOf(`${code} ${status.reason ?? ''}`.trim()),
    });
  }

  #add(
    { group, resource, kind }: ServedResource,
    facts: Partial<TraceStep> & Pick<TraceStep, 'verb' | 'name'>,
    atMs = this.#of.receivedMs,
  ): void {
    const { request, user } = this.#of;
    const header = request.headers[TRACE_HEADER];
    const agent = agentOf(request);
    this.#ring.add(
      Object.assign(facts, { group, resource, kind, user: textOf(user.name) ?? '', agent, atMs }),
      header !== undefined && header.length <= TRACE_LIMITS.noteCharacters ? header : undefined,
    );
  }
}

function agentOf({ headers }: ApiRequest): string | undefined {
  return textOf(headers['user-agent']?.split(/[/ ]/, 1)[0]);
}

function changeOf(
  { verb, resource, subresource }: RequestInfo,
  object: KubeObject | undefined,
  before: KubeObject,
): TraceStep['change'] {
  const pullsOf = ({ metadata }: KubeObject) => metadata.annotations?.[IMAGE_PULLS_ANNOTATION];
  if (resource === 'nodes' && object !== undefined && pullsOf(object) !== pullsOf(before)) return 'progress';
  if (subresource !== '') return undefined;

  // An update can remove an object by removing its last finalizer.
  if (object === undefined) return verb.startsWith('delete') ? undefined : 'finalizers';
  const [{ metadata }, { metadata: old }] = [object, before];
  if (metadata.deletionTimestamp !== old.deletionTimestamp) return 'mark';
  const areSame = String(metadata.finalizers ?? '') === String(old.finalizers ?? '');
  if (!areSame && metadata.generation === old.generation) return 'finalizers';
  const [now, then] = [object, before].map(({ metadata: { labels, annotations } }) => [labels, annotations]);
  const isRelabeled = !isDeepStrictEqual(now, then);
  const hasNewStatus = () => !isDeepStrictEqual(Reflect.get(object, 'status'), Reflect.get(before, 'status'));
  if (!isRelabeled && (metadata.generation === old.generation || !hasNewStatus())) return undefined;
  const rest = { metadata: undefined, status: undefined, apiVersion: undefined, kind: undefined };
  if (!isDeepStrictEqual({ ...object, ...rest }, { ...before, ...rest })) return undefined;
  return isRelabeled ? 'metadata' : 'status';
}

function tenths(ms: number): number {
  return Math.round(ms * 10) / 10;
}

/**
 * Returns a short summary of an object's state after a write, to distinguish the steps of a trace. The
 * summary contains no user-supplied text.
 */
function stateSummary(
  group: string,
  resource: string,
  subresource: string,
  object: KubeObject,
): string | undefined {
  if (group === '' && resource === 'pods') {
    if (subresource !== 'status') return undefined;
    const { phase, conditions } = (object as Pod).status ?? {};
    if (getCondition(conditions, 'PodScheduled')?.status === 'False') return 'no node fits';
    return getCondition(conditions, 'Ready')?.status === 'True' ? `${phase}, ready` : phase;
  }
  if (group === 'discovery.k8s.io') {
    const endpoints = (object as EndpointSlice).endpoints ?? [];
    return `${endpoints.filter(({ conditions }) => conditions?.ready !== false).length} of ${endpoints.length} ready`;
  }
  if (group !== 'apps') return undefined;
  const { spec, status } = object as Partial<ReplicaSet>;
  if (spec?.replicas === undefined) return undefined;
  if (subresource === 'status') return `${status?.readyReplicas ?? 0} of ${status?.replicas ?? 0} ready`;
  return spec.replicas === 1 ? '1 replica' : `${spec.replicas} replicas`;
}
