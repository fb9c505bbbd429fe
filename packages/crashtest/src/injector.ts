/** Records what the operator does, and injects one fault. */
import { type KubeObject, Lease, type ResourceType } from '@kubelab/api';
import { realClock } from '@kubelab/component-base';
import { differences } from '@kubelab/inspect/differences';
import type { Names } from './core/names.ts';
import {
  type Change,
  type Fault,
  type Moment,
  type Read,
  revisionOf,
  signatureOf,
  type Write,
} from './core/run.ts';
import { type ApiRequest, decodeBody, permitsStaleList, preconditionOf } from './core/wire.ts';
import { isLeaderLock, type Observer } from './observer.ts';
import type { Answer, Delivery, Interceptor } from './proxy.ts';

const LEASES = 'leases.coordination.k8s.io';
const SLOW_EVENT_MS = 100;

/**
 * `armed`: waiting for the fault's moment. `active`: watches are held back or the operator is down, until the trial calls `release`.
 */
type Phase = 'armed' | 'active' | 'over';

export class Injector implements Interceptor {
  phase: Phase = 'armed';
  /** When the fault began, and when its `until` change occurred. */
  startMs = Infinity;
  untilMs = Infinity;
  /** When a slow watch last delivered an event. */
  slowEventMs = 0;
  readonly writes: Write[] = [];
  readonly reads = new Set<Read>();
  /** Whether a write has failed since the fault began. Operators retry after a delay then. */
  hasSeenError = false;
  userAgent = '';
  onRead: (read: string) => void = () => undefined;

  readonly #fault: Fault | undefined;
  readonly #observer: Observer;
  readonly #names: Names;
  readonly #kill: () => void;
  readonly #released = Promise.withResolvers<void>();
  readonly #claimed = new Set<Change>();
  readonly #written = new Set<string>();
  readonly #locks = new Map<string, { type: ResourceType; namespace: string | undefined; name: string }>();
  /** The watches that have missed events. */
  readonly #expired = new WeakSet<ApiRequest>();
  /** The revision of the fault's change. */
  #revision: number | undefined;

  constructor(fault: Fault | undefined, observer: Observer, names: Names, kill: () => void) {
    this.#fault = fault;
    this.#observer = observer;
    this.#names = names;
    this.#kill = kill;
  }

  onChange(change: Change): void {
    const moment = this.#names.momentOf(change);
    const fault = this.#fault;
    if (
      fault === undefined ||
      fault.type === 'conflict' ||
      fault.type === 'crash' ||
      fault.type === 'lost-response'
    )
      return;
    if (this.#revision === undefined) {
      if (!matches(moment, fault.at)) return;
      this.#revision = revisionOf(change.object);
      if (fault.type !== 'old-view') this.#begin('active');
      if (fault.type === 'downtime') this.#kill();
    } else if ('until' in fault && fault.until !== undefined && matches(moment, fault.until))
      this.untilMs = Math.min(this.untilMs, change.atMs);
  }

  /** Restarts the operator with an old view, if the change to go back to has occurred. */
  startOldView(): void {
    if (this.#fault?.type !== 'old-view' || this.phase !== 'armed' || this.#revision === undefined) return;
    this.#begin('active');
    this.#kill();
  }

  release(): void {
    if (this.phase === 'active') this.phase = 'over';
    this.#released.resolve();
  }

  /** A killed leader would keep its lock until that expires. Removing the lock only saves the wait. */
  async removeLocks(): Promise<void> {
    const locks = [...this.#locks.values()];
    this.#locks.clear();
    await Promise.allSettled(locks.map(({ type, ...ref }) => this.#observer.client.delete(type, ref)));
  }

  onRequest(request: ApiRequest): void {
    const { verb, resource, query } = request;
    this.userAgent = request.userAgent;
    if (verb === 'write' || verb === 'other') return this.onRead(verb);
    const isCached = permitsStaleList(request);
    const read: Read = `${isCached ? 'cached-list' : verb} ${resource}`;
    this.reads.add(read);
    this.onRead(read);
    // FAULT-1: only a list that permits a stale answer gets one. Like a watch cache, the answer ignores the limit.
    if (!isCached || !this.#isStale()) return;
    query.set('resourceVersion', String((this.#revision ?? 0) - 1));
    query.set('resourceVersionMatch', 'Exact');
    query.delete('limit');
  }

  async onEvents(request: ApiRequest, isStart: boolean): Promise<Delivery> {
    const fault = this.#fault;
    const from = Number(request.query.get('resourceVersion'));
    const isBehind = from > 0 && from < (this.#revision ?? 0);
    if (this.#isStale() && isBehind) await this.#released.promise;
    if (!isStart && this.#isSlow(request.resource)) {
      await realClock.sleep(SLOW_EVENT_MS);
      this.slowEventMs = realClock.monotonic();
      return 'deliver-one';
    }
    if (fault?.at.resource !== request.resource || !/^(lag|relist|downtime)$/.test(fault.type))
      return 'deliver';
    // The operator must not get an event before the observer has decided whether the fault begins with it.
    if (this.phase === 'armed' && !isStart) await this.#observer.catchUp(request.resource);
    if (this.phase === 'active') {
      if (!isStart) this.#expired.add(request);
      await this.#released.promise;
    }
    return fault.type === 'relist' && (isStart ? isBehind : this.#expired.has(request))
      ? 'expire'
      : 'deliver';
  }

  async onWrite(request: ApiRequest, body: Buffer, forward: () => Promise<Answer>): Promise<boolean> {
    const { resource, namespace, subresource } = request;
    const type = resource === LEASES ? Lease : await this.#observer.typeOf(resource);
    if (type === undefined) return forward().then(() => true);
    if (type !== Lease) this.#written.add(resource);
    const precondition = preconditionOf(request, body);
    if (precondition !== undefined) await this.#causeConflict(request, type, body, precondition);
    const from = this.#observer.changes.length;
    const answer = await forward();
    const { kind, metadata } = decodeBody(answer.body);
    const name = request.name ?? metadata?.name;
    const isLock = type === Lease || (metadata != null && isLeaderLock({ metadata } as KubeObject));
    if (answer.code >= 300) this.hasSeenError ||= this.phase !== 'armed' && !isLock && answer.code !== 404;
    else if (isLock) {
      if (name !== undefined && !metadata?.ownerReferences?.length)
        this.#locks.set(`${resource} ${namespace} ${name}`, { type, namespace, name });
    } else {
      await this.#observer.catchUp(resource, { namespace, name });
      const changes = this.#observer.changes.slice(from).filter((change) => {
        const own = change.object.metadata;
        const isTarget =
          change.resource === resource &&
          own.namespace === (namespace ?? own.namespace) &&
          own.name === (name ?? own.name);
        // A deletion and a subresource such as "eviction" do not respond with the new revision.
        const isCause =
          own.resourceVersion === metadata?.resourceVersion ||
          kind === 'Status' ||
          request.method === 'DELETE' ||
          change.type === 'DELETED';
        return isTarget && isCause && own.resourceVersion !== precondition && !this.#claimed.has(change);
      });
      const own = name === undefined ? changes : changes.slice(0, 1);
      for (const change of own) {
        this.#claimed.add(change);
        this.writes.push({ change, subresource, isGuarded: precondition !== undefined });
      }
      return !own.some((change) => this.#dropsResponse(change));
    }
    return true;
  }

  #dropsResponse(change: Change): boolean {
    const fault = this.#fault;
    if (this.phase !== 'armed' || (fault?.type !== 'crash' && fault?.type !== 'lost-response')) return false;
    if (!matches(this.#names.momentOf(change), fault.at)) return false;
    this.#begin('over');
    if (fault.type === 'crash') this.#kill();
    else this.hasSeenError = true;
    return true;
  }

  /**
   * FAULT-2: a conflict is real. The object is changed just before the write, so the server rejects the write and sends a watch event,
   * which operators may rely on. Only `managedFields` changes, so there is nothing that an operator could copy to other objects.
   */
  async #causeConflict(
    request: ApiRequest,
    type: ResourceType,
    body: Buffer,
    precondition: string,
  ): Promise<void> {
    const fault = this.#fault;
    if (this.phase !== 'armed' || fault?.type !== 'conflict' || fault.subresource !== request.subresource)
      return;
    await this.#observer.catchUp(request.resource, request);
    const object = this.#observer.get(request.resource, request);
    if (object?.metadata.resourceVersion !== precondition || this.#names.idOf(object) !== fault.at.object)
      return;
    const earlier = this.writes.filter(({ change }) => this.#names.idOf(change.object) === fault.at.object);
    const changesNothing = request.method === 'PUT' && differences(object, decodeBody(body)).length === 0;
    if (earlier.length < fault.earlierWrites || changesNothing || this.phase !== 'armed') return;
    const entry = {
      manager: 'kubelab-crashtest',
      operation: 'Update',
      apiVersion: type.apiVersion,
      fieldsType: 'FieldsV1',
      fieldsV1: { 'f:metadata': { 'f:annotations': { 'f:kubelab.dev/crashtest': {} } } },
    };
    const patch = {
      metadata: {
        resourceVersion: precondition,
        managedFields: [...(object.metadata.managedFields ?? []), entry],
      },
    };
    const changed = await this.#observer.client
      .patch(type, object.metadata, patch, { type: 'merge' })
      .catch(() => object);
    if (changed.metadata.resourceVersion !== precondition) this.#begin('over');
  }

  /**
   * Operators often guard against one stale cache with another, such as a child's name in its owner's status. So while one watch lags, the
   * other kinds that the operator writes are slow, and it sees each of their intermediate states.
   */
  #isSlow(resource: string): boolean {
    if (this.#fault?.type !== 'lag' || this.phase !== 'active' || this.#fault.at.resource === resource)
      return false;
    return this.#written.has(resource);
  }

  #isStale(): boolean {
    return this.#fault?.type === 'old-view' && this.phase === 'active';
  }

  #begin(phase: Phase): void {
    this.phase = phase;
    this.startMs = realClock.monotonic();
  }
}

function matches(moment: Moment, wanted: Moment): boolean {
  return signatureOf(moment) === signatureOf(wanted) && moment.nth >= wanted.nth;
}
