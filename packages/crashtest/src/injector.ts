/** Records what the operator does, and calls the hooks of the trial's fault. */
import { type KubeObject, Lease, type ResourceType } from '@kubelab/api';
import { realClock } from '@kubelab/component-base';
import type { FaultHooks, Injection, Phase } from './core/faults/fault-type.ts';
import { type Fault, faultType } from './core/faults/index.ts';
import type { Names } from './core/names.ts';
import {
  type Change,
  type EventWrite,
  type Moment,
  type Read,
  type Request,
  revisionOf,
  signatureOf,
  type Write,
} from './core/run.ts';
import {
  type ApiRequest,
  type Body,
  decodeBody,
  type Delivery,
  isExpiringLease,
  isOn,
  normalEventOf,
  permitsStaleList,
  preconditionOf,
} from './core/wire.ts';
import { isLeaderLock, type Observer } from './observer.ts';
import type { Answer, Interceptor } from './proxy.ts';

const EVENTS = /^events(\.events\.k8s\.io)?$/;
const LEASES = 'leases.coordination.k8s.io';
/**
 * A write within this time after a failed write is marked as `followsError`, because the operator may only be
 * reporting that failure.
 */
const ERROR_REPORT_MS = 1000;

export class Injector implements Interceptor, Injection {
  readonly hooks: FaultHooks;
  phase: Phase = 'armed';
  revision: number | undefined;
  /**
   * `startMs` is when the fault began. `untilMs` is when the change that `fault.until` refers to occurred.
   */
  startMs = Infinity;
  untilMs = Infinity;
  /** The time at which a watch last delivered an event that the injector had delayed. */
  slowEventMs = 0;
  readonly writes: Write[] = [];
  readonly requests: Request[] = [];
  readonly events: EventWrite[] = [];
  readonly reads = new Set<Read>();
  readonly writtenResources = new Set<string>();
  hasSeenError = false;
  /** An operator may use several client libraries. */
  readonly userAgents = new Set<string>();
  onRead: (read: string) => void = () => undefined;
  onForbidden: Interceptor['onForbidden'];

  readonly #fault: Fault | undefined;
  readonly #observer: Observer;
  readonly #names: Names;
  readonly #kill: () => void;
  readonly #released = Promise.withResolvers<void>();
  readonly #claimed = new Set<Change>();
  readonly #locks = new Map<string, { type: ResourceType; namespace: string | undefined; name: string }>();
  #pendingCount = 0;
  #requestMs = 0;
  #errorMs = -Infinity;

  constructor(fault: Fault | undefined, observer: Observer, names: Names, kill: () => void) {
    this.#fault = fault;
    this.#observer = observer;
    this.#names = names;
    this.#kill = kill;
    this.hooks = fault === undefined ? {} : faultType(fault.type).inject(fault, this);
  }

  onChange(change: Change): void {
    const moment = this.#names.momentOf(change);
    const fault = this.#fault;
    if (fault === undefined) return;
    if (this.revision === undefined) {
      if (!matches(moment, fault.at)) return;
      this.revision = revisionOf(change.object);
      this.hooks.onMoment?.();
      // A fault that this change has triggered begins with the change.
      if (this.startMs > change.atMs && this.hooks.onMoment !== undefined) this.startMs = change.atMs;
    } else if ('until' in fault && fault.until !== undefined && matches(moment, fault.until))
      this.untilMs = Math.min(this.untilMs, change.atMs);
  }

  /** Notifies the fault that the cluster is quiet. Returns true if the fault was waiting for that. */
  onQuiet(): boolean {
    if (this.phase !== 'armed' || this.hooks.onQuiet === undefined) return false;
    this.hooks.onQuiet();
    return true;
  }

  release(): void {
    if (this.phase === 'active') this.phase = 'over';
    this.#released.resolve();
  }

  /** Deletes the operator's leader election locks. */
  async removeLocks(): Promise<void> {
    const locks = [...this.#locks.values()];
    this.#locks.clear();
    // This is only a speedup, because the lock of a killed leader would expire anyway.
    await Promise.allSettled(locks.map(({ type, ...ref }) => this.#observer.client.delete(type, ref)));
  }

  async onRequest(request: ApiRequest, body: Buffer): Promise<void> {
    const { verb, resource } = request;
    this.#requestMs = realClock.monotonic();
    await this.hooks.beforeRequest?.(request, body);
    this.userAgents.add(request.userAgent);
    if (verb === 'write' || verb === 'other') return this.onRead(verb);
    const isCached = permitsStaleList(request);
    const read: Read = `${isCached ? 'cached-list' : verb} ${resource}`;
    this.reads.add(read);
    if (verb !== 'watch' && resource !== LEASES) this.#log(request, { verb });
    this.onRead(read);
    if (isCached) this.hooks.onCachedList?.(request);
  }

  async onEvents(request: ApiRequest, isStart: boolean): Promise<Delivery> {
    return (await this.hooks.onEvents?.(request, isStart)) ?? 'deliver';
  }

  async onWrite(request: ApiRequest, body: Buffer, forward: () => Promise<Answer>): Promise<boolean> {
    const { resource, namespace, subresource } = request;
    const type = resource === LEASES ? Lease : await this.#observer.typeOf(resource);
    if (type === undefined) {
      const answer = await forward();
      const event =
        EVENTS.test(resource) && request.method !== 'DELETE' ? normalEventOf(answer.body) : undefined;
      if (event !== undefined) this.events.push({ ...event, atMs: realClock.monotonic() });
      return true;
    }
    if (type !== Lease) this.writtenResources.add(resource);
    const precondition = preconditionOf(request, body);
    if (precondition !== undefined && this.phase === 'armed')
      await this.hooks.beforeGuardedWrite?.({ request, type, body, precondition });
    const from = this.#observer.changes.length;
    const followsError = realClock.monotonic() - this.#errorMs < ERROR_REPORT_MS;
    const answer = await forward();
    const decoded = decodeBody(answer.body);
    const { kind, metadata } = decoded;
    const name = request.name ?? metadata?.name;
    const isLock = type === Lease || (metadata != null && isLeaderLock({ metadata } as KubeObject));
    if (answer.code >= 300 && !isLock) this.#errorMs = realClock.monotonic();
    const logged = isLock ? undefined : this.#logWrite(request, body, answer.code, decoded);
    if (answer.code >= 300) this.hasSeenError ||= this.phase !== 'armed' && !isLock && answer.code !== 404;
    else if (isLock) {
      const key = `${resource} ${namespace} ${name}`;
      // Record the object for `removeLocks` only if it is a leader election lock. Other Leases must stay,
      // because in a real cluster they would survive the operator's crash.
      if (
        name !== undefined &&
        !metadata?.ownerReferences?.length &&
        (type !== Lease || isExpiringLease(decoded))
      )
        this.#locks.set(key, { type, namespace, name });
      else if (kind !== undefined) this.#locks.delete(key);
    } else {
      await this.#observer.catchUp(resource, { namespace, name });
      const changes = this.#observer.changes.slice(from).filter((change) => {
        const own = change.object.metadata;
        const isTarget =
          change.resource === resource &&
          own.namespace === (namespace ?? own.namespace) &&
          own.name === (name ?? own.name);
        // Match the change to this write by `resourceVersion` where possible. That is not possible for a
        // deletion or for a subresource such as "eviction", because the response lacks the new
        // `resourceVersion`.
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
        this.writes.push({ change, subresource, isGuarded: precondition !== undefined, followsError });
      }
      if (logged !== undefined) logged.change = own[0];
      return !own.some((change) => this.#dropsResponse(change));
    }
    return true;
  }

  #logWrite(request: ApiRequest, body: Buffer, code: number, { metadata, message }: Body): Request {
    const name = request.name ?? metadata?.name ?? decodeBody(body).metadata?.name;
    return this.#log(request, { verb: request.method, name, code, error: code >= 400 ? message : undefined });
  }

  #log(
    { resource, namespace, name, subresource }: ApiRequest,
    own: Partial<Request> & Pick<Request, 'verb'>,
  ): Request {
    const logged = { resource, namespace, name, subresource, atMs: realClock.monotonic(), ...own };
    this.requests.push(logged);
    return logged;
  }

  #dropsResponse(change: Change): boolean {
    if (this.phase !== 'armed' || this.#fault === undefined || this.hooks.onCommitted === undefined)
      return false;
    if (!matches(this.#names.momentOf(change), this.#fault.at)) return false;
    this.hooks.onCommitted();
    if (this.hasSeenError) this.#errorMs = realClock.monotonic();
    return true;
  }

  get released(): Promise<void> {
    return this.#released.promise;
  }

  get idleMs(): number {
    return realClock.monotonic() - this.#requestMs;
  }

  isBehind({ query }: ApiRequest): boolean {
    // A streaming list always starts with the current state, regardless of its resourceVersion.
    if (isOn(query, 'sendInitialEvents')) return false;
    const from = Number(query.get('resourceVersion'));
    return from > 0 && from < (this.revision ?? 0);
  }

  async phaseFor({ resource }: ApiRequest, isStart: boolean): Promise<Phase> {
    if (this.phase === 'armed' && !isStart) await this.#observer.catchUp(resource);
    return this.phase;
  }

  async delayEvent(ms: number): Promise<void> {
    await realClock.sleep(ms);
    this.slowEventMs = realClock.monotonic();
  }

  idOf(object: KubeObject): string {
    return this.#names.idOf(object);
  }

  async currentObject(request: ApiRequest): Promise<KubeObject | undefined> {
    await this.#observer.catchUp(request.resource, request);
    return this.#observer.get(request.resource, request);
  }

  async targetOf(request: ApiRequest, body: Buffer): Promise<string> {
    const existing = request.name === undefined ? undefined : await this.currentObject(request);
    if (existing !== undefined) return this.idOf(existing);
    const { metadata } = decodeBody(body);
    const name = request.name ?? metadata?.name ?? '';
    const kind = this.#observer.kinds().get(request.resource);
    // Use a placeholder UID, because ids are cached by UID and the object does not have a UID yet.
    const own = { ...metadata, name, namespace: request.namespace, uid: `pending-${++this.#pendingCount}` };
    return this.idOf({ kind, metadata: own } as KubeObject);
  }

  patch(type: ResourceType, { metadata }: KubeObject, patch: object): Promise<KubeObject> {
    return this.#observer.client.patch(type, metadata, patch, { type: 'merge' });
  }

  begin(phase: Phase): void {
    this.phase = phase;
    this.startMs = realClock.monotonic();
  }

  killOperator(phase: Phase): void {
    this.begin(phase);
    this.#kill();
  }
}

function matches(moment: Moment, wanted: Moment): boolean {
  return signatureOf(moment) === signatureOf(wanted) && moment.nth >= wanted.nth;
}
